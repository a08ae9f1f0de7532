import Foundation

/// The Swift files below `Sources`, line by line.
enum Sources {
    struct Line: CustomStringConvertible {
        var file: String
        var number: Int
        /// The line without its comment.
        var code: Substring
        /// The whole line.
        var text: Substring

        var description: String { "\(file):\(number): \(code)" }
    }

    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().appendingPathComponent("Sources")

    /// The folders that hold several modules.
    private static let groups = ["CShims", "Harness"]

    /// The path below `Sources` of each module, by the name of its folder.
    private static let paths: [String: String] = {
        func names(in path: String) -> [String] {
            let names = try? FileManager.default.contentsOfDirectory(atPath: folder.path + "/" + path)
            return (names ?? []).filter { !$0.hasPrefix(".") && !groups.contains($0) }
        }
        let nested = groups.flatMap { group in names(in: group).map { ($0, "\(group)/\($0)") } }
        return Dictionary(uniqueKeysWithValues: names(in: "").map { ($0, $0) } + nested)
    }()

    static let modules: [String] = paths.keys.sorted()

    /// Empty for a module that does not exist or has no Swift files.
    static func lines(of module: String) throws -> [Line] {
        let folder = folder.appendingPathComponent(paths[module] ?? module)
        guard FileManager.default.fileExists(atPath: folder.path) else { return [] }
        let names = try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".swift") }
        return try names.sorted().flatMap { name in
            let text = try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
            return lines.enumerated().map { index, line in
                // A `//` in a string, as in a URL, ends the code too. The rest of such a line is not checked.
                let code = line.split(separator: "//", maxSplits: 1, omittingEmptySubsequences: false)[0]
                return Line(file: "\(module)/\(name)", number: index + 1, code: code, text: line)
            }
        }
    }
}
