import Foundation
import Testing

@testable import AutoClusterSyncNode

@Suite("The directory of scheduled backups")
struct BackupDirectoryTests {
    /// 2026-01-02T12:00:00Z.
    private static let now: Int64 = 1_767_355_200_000

    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    /// The files that stay for the node `a`, which keeps two.
    private func pruned(_ names: [String]) throws -> [String] {
        for name in names { try Data().write(to: URL(fileURLWithPath: "\(nodes.folder)/\(name)")) }
        try BackupDirectory(nodes.folder, nodeName: "a", interval: .seconds(3_600), keepCount: 2).prune(at: Self.now)
        return try FileManager.default.contentsOfDirectory(atPath: nodes.folder).sorted()
    }

    private func name(_ hour: Int, _ suffix: String = "") -> String {
        "a-2026-01-02T\(hour < 10 ? "0" : "")\(hour)0000Z.db\(suffix)"
    }

    @Test("Doubtful backups displace no good one, and only the newest stays, until a good one follows")
    func doubtful() throws {
        let doubtful: [String] = (4...7).map { name($0, ".doubtful") }
        #expect(try pruned([name(1), name(2), name(3)] + doubtful) == [name(2), name(3), name(7, ".doubtful")])
        #expect(try pruned([name(8)]) == [name(3), name(8)])
    }

    @Test("Backups from a clock that was ahead go first")
    func future() throws {
        #expect(try pruned([name(11), name(20), name(21)]) == [name(11), name(21)])
        #expect(try pruned([name(12)]) == [name(11), name(12)])
    }

    @Test("The node's own drafts go, and the files of other nodes and of people stay")
    func others() throws {
        let others: [String] = [
            "a-1-2026-01-02T000000Z.db", "b-2026-01-02T000000Z.db", "b-2026-01-02T000000Z.db.1f.partial", "monday.db",
            name(0, ".gz"), "a-2026-13-02T000000Z.db",
        ]
        let kept: [String] = (others + [name(2), name(3)]).sorted()
        #expect(try pruned(others + [name(1), name(2), name(3), name(4, ".1f.partial")]) == kept)
    }

    @Test("A node's name does not lead out of the directory")
    func slash() {
        let directory = BackupDirectory("b/", nodeName: "../a", interval: .seconds(1), keepCount: 1)
        #expect(directory.path(at: Self.now + 999) == "b/..%2Fa-2026-01-02T120000Z.db")
    }
}
