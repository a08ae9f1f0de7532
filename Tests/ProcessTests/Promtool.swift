import Foundation
import Testing

/// Prometheus' own tool, which `scripts/install-missing` takes from Debian's package.
enum Promtool {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    /// The path of a file of this repository.
    static func file(_ path: String) -> String { root.appendingPathComponent(path).path }

    /// Its output for this input; empty when it ends with status 0.
    static func complaints(_ arguments: [String], about text: String = "") throws -> String {
        let installed = file(".build/tools/promtool")
        let path = FileManager.default.isExecutableFile(atPath: installed) ? installed : "/usr/bin/promtool"
        try #require(FileManager.default.isExecutableFile(atPath: path), "no promtool: run scripts/install-missing")
        let input = FileManager.default.temporaryDirectory.appendingPathComponent("scrape-\(UUID().uuidString)")
        try Data(text.utf8).write(to: input)
        defer { try? FileManager.default.removeItem(at: input) }
        let process = Process()
        process.executableURL = URL(fileURLWithPath: path)
        process.arguments = arguments
        process.standardInput = try FileHandle(forReadingFrom: input)
        let pipe = Pipe()
        process.standardOutput = pipe
        process.standardError = pipe
        try process.start()
        let said = String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()
        return process.terminationStatus == 0 ? "" : "status \(process.terminationStatus): \(said)"
    }
}
