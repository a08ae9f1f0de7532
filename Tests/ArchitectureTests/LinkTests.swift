import Foundation
import Testing

/// Reads the Markdown files, and the files that send their reader to a page of the manual.
@Suite("Links of the documents")
struct LinkTests {
    private static let root = URL(fileURLWithPath: #filePath).appendingPathComponent("../../..").standardized

    @Test("Each relative link leads to a file, and its anchor to a heading")
    func links() throws {
        let pages = try Self.files(below: ["docs", "Sources"]).filter { $0.pathExtension == "md" }
        let front = ["README.md", "CHANGELOG.md", "DESIGN.md", "CONTRIBUTING.md"]
            .map { Self.root.appendingPathComponent($0) }
        var count = 0
        for page in front + pages {
            for rest in try Self.prose(of: page).joined(separator: " ").components(separatedBy: "](").dropFirst() {
                let link = rest.prefix { $0 != ")" }
                guard !link.contains("://") else { continue }
                count += 1
                #expect(try Self.resolves(link, from: page), "\(page.path): \(link)")
            }
        }
        #expect(count > 100)
    }

    @Test("Each page that a message, a comment, a script or a deployment file names exists")
    func mentions() throws {
        let files = try Self.files(below: ["Sources", "scripts", "deploy", "configs"])
        var count = 0
        for file in files + [Self.root.appendingPathComponent("Package.swift")] {
            // Folders and binary files have no text.
            guard let text = try? String(contentsOf: file, encoding: .utf8) else { continue }
            for rest in text.utf8.split(whereSeparator: { $0 <= 32 }) where rest.contains(UInt8(ascii: "/")) {
                guard let word = String(rest), word.contains("docs/"),
                    let page = word.firstMatch(of: /docs\/[\w\/-]+\.md(?:#[\w-]+)?/)
                else { continue }
                count += 1
                let readme = Self.root.appendingPathComponent("README.md")
                #expect(try Self.resolves(page.output, from: readme), "\(file.path): \(page.output)")
            }
        }
        #expect(count > 10)
    }

    private static func files(below folders: [String]) throws -> [URL] {
        try folders.map { root.appendingPathComponent($0) }.flatMap { folder in
            try FileManager.default.subpathsOfDirectory(atPath: folder.path).map { folder.appendingPathComponent($0) }
        }
    }

    /// The lines outside of fenced code.
    private static func prose(of page: URL) throws -> [Substring] {
        var isCode = false
        return try String(contentsOf: page, encoding: .utf8).split(separator: "\n").filter { line in
            if line.hasPrefix("```") { isCode.toggle() }
            return !isCode
        }
    }

    private static func resolves(_ link: Substring, from page: URL) throws -> Bool {
        let parts = link.split(separator: "#", omittingEmptySubsequences: false)
        let target =
            parts[0].isEmpty ? page : page.deletingLastPathComponent().appendingPathComponent(String(parts[0]))
        guard FileManager.default.fileExists(atPath: target.path) else { return false }
        guard parts.count > 1 else { return true }
        return try prose(of: target).contains { $0.hasPrefix("#") && anchor(of: $0) == parts[1] }
    }

    /// GitHub's rule: lower case, hyphens for spaces, and no punctuation.
    private static func anchor(of heading: Substring) -> String {
        let words = heading.drop { $0 == "#" || $0 == " " }.lowercased()
        return String(words.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.map { $0 == " " ? "-" : $0 })
    }
}
