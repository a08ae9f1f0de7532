import Foundation
import Testing

/// One section of the manual, whose commands a test runs in a shell as they are written there. Only the ports and
/// the name `todos.db` are replaced, by those of a node of the test.
final class Procedure {
    /// The sections that a test follows, by their headings. `test_manual.py` follows `losing` and `comingBack`.
    enum Section: String, CaseIterable {
        case running = "Running a node"
        case newVersion = "A new version"
        case replacing = "Replacing nodes"
        case snapshot = "A machine from a snapshot"
        case adding = "Adding a node"
        case removing = "Removing a node"
        case losing = "Losing a node"
        case comingBack = "A node comes back"
        case merging = "Two clusters become one"
        case deleted = "Disk space of deleted records"
        case changingKey = "Changing the key"
        case backup = "Backup and restore"
        case undelete = "Undelete"
        case restoring = "Restoring a node"
        case goingBack = "Going back in time"
        case copies = "Copies"
        case export = "Export and import"
        case damage = "Damage and bad disks"
        case wrongClock = "After a wrong clock"
        case draining = "Draining"
        case missedKey = "A node that missed the change"
        case encrypting = "Turning encryption on"
        case replacingDatabase = "Replacing a database"
        case disputed = "Disputed deletes"
    }

    static let repository = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../..").standardized

    /// The pages in docs/ that hold procedures.
    private static let pages = ["cluster", "security", "backup", "todos", "troubleshooting", "upgrading"]

    private let cluster: TestCluster
    private let blocks: [String: [String]]
    private var unused: Set<String>

    init(_ section: Section, in cluster: TestCluster) throws {
        self.cluster = cluster
        blocks = try #require(try Self.sections()[section.rawValue], "no code below \(section.rawValue)")
        unused = Set(blocks["bash"] ?? [])
    }

    /// By heading and language, the lines of the pages' blocks of code, without comments.
    static func sections() throws -> [String: [String: [String]]] {
        let text = try pages.map {
            try String(contentsOf: repository.appendingPathComponent("docs/\($0).md"), encoding: .utf8)
        }
        var (sections, heading, language) = ([String: [String: [String]]](), "", String?.none)
        for line in text.joined().split(separator: "\n") {
            if line.hasPrefix("```") {
                language = language == nil ? String(line.dropFirst(3)) : nil
            } else if let language {
                sections[heading, default: [:]][language, default: []].append(
                    String(line.replacing(/\s+# .*/, with: "")))
            } else if line.hasPrefix("#") {
                heading = String(line.drop { $0 == "#" || $0 == " " })
            }
        }
        return sections
    }

    /// The section's configuration file.
    var yaml: String { (blocks["yaml"] ?? []).joined(separator: "\n") }

    /// Runs the first command that has these words, for the node `index`, and demands its exit status. Returns both of its
    /// outputs. `edit` puts in what the page leaves to the reader, such as a time.
    @discardableResult
    func run(
        _ words: String, on index: Int = 0, status: Int32 = 0, sourceLocation: SourceLocation = #_sourceLocation,
        edit: (String) -> String = { $0 }
    ) throws -> String {
        let line = edit(try command(words, on: index))
        let process = try shell(line, launcher: [])
        try #require(
            process.waitForExit() == NodeProcess.Exit(status: status, wasSignal: false),
            "\(line): \(process.output)\n\(cluster.output)", sourceLocation: sourceLocation)
        return process.output
    }

    /// Starts the first command that has these words, and leaves it running.
    func start(_ words: String, launcher: [String] = []) throws -> NodeProcess {
        try shell("exec " + command(words, on: 0).replacing(/\s&$/, with: ""), launcher: launcher)
    }

    /// Demands that each command of the section has run.
    func finish(sourceLocation: SourceLocation = #_sourceLocation) {
        #expect(unused == [], sourceLocation: sourceLocation)
    }

    private func command(_ words: String, on index: Int) throws -> String {
        let lines: [String] = blocks["bash", default: []] + blocks["sh", default: []]
        let line = try #require(lines.first { $0.contains(words) }, "no command has '\(words)'")
        unused.remove(line)
        let member = cluster.members[index]
        return line.replacing(/localhost:\d+/, with: "\(member.host):\(member.httpPort)")
            .replacing("todos.db", with: member.database)
    }

    private func shell(_ line: String, launcher: [String]) throws -> NodeProcess {
        let programs = cluster.directory.appendingPathComponent("bin")
        if !FileManager.default.fileExists(atPath: programs.path) {
            try FileManager.default.createDirectory(at: programs, withIntermediateDirectories: false)
            try FileManager.default.createSymbolicLink(
                at: programs.appendingPathComponent("auto-cluster-sync"), withDestinationURL: NodeProcess.executable)
        }
        let script = "export PATH='\(programs.path)':$PATH no_proxy='*'; set -o pipefail; \(line)"
        return try NodeProcess(
            command: launcher + ["/bin/bash", "-c", script], in: cluster.directory, log: "\(UUID()).log")
    }
}
