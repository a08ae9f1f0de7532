import ACSReplicatedData
import ACSStore
import Foundation
import Testing
import Transport

@testable import AutoClusterSyncNode

@Suite("The directory of scheduled backups")
struct BackupDirectoryTests {
    /// 2026-01-02T12:00:00Z.
    private static let now: Int64 = 1_767_355_200_000

    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    private static func source(_ number: UInt64) -> BackupSource {
        BackupSource(nodeID: NodeID(number), cluster: ClusterIdentity(madeAt: 0, key0: number % 100, key1: 0))
    }

    /// The files that stay for the node `a` of cluster 1, which keeps two. A file's content is the id of its
    /// node, whose last two digits are its cluster.
    private func pruned(_ names: [String], content: String = "1", unconfirmedAfter confirmed: Int64? = nil) throws
        -> [String]
    {
        for name in names { try Data(content.utf8).write(to: URL(fileURLWithPath: "\(nodes.folder)/\(name)")) }
        let directory = BackupDirectory(nodes.folder, nodeName: "a", interval: .seconds(3_600), keepCount: 2) { paths in
            var sources: [String: BackupSource] = [:]
            for path in paths {
                sources[path] = UInt64((try? String(contentsOfFile: path, encoding: .utf8)) ?? "").map(Self.source)
            }
            return sources
        }
        try directory.prune(of: Self.source(1), at: Self.now, unconfirmedAfter: confirmed)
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

    @Test("The backups of an earlier database of the cluster stay, and take no place")
    func earlierDatabase() throws {
        let earlier: [String] = [name(1), name(2), name(3), name(4, ".doubtful")]
        #expect(try pruned(earlier, content: "101") == earlier)
        #expect(try pruned((5...8).map { name($0) }) == earlier + [name(7), name(8)])
    }

    @Test("Backups from a clock that was ahead go first")
    func future() throws {
        #expect(try pruned([name(11), name(20), name(21)]) == [name(11), name(21)])
        #expect(try pruned([name(12)]) == [name(11), name(12)])
    }

    @Test("Backups of an unconfirmed time displace only each other")
    func unconfirmed() throws {
        let confirmed: Int64 = Self.now - 9 * 3_600_000
        let old: [String] = [name(1), name(2), name(3, ".doubtful")]
        #expect(try pruned(old + (9...12).map { name($0) }, unconfirmedAfter: confirmed) == old + [name(11), name(12)])
        #expect(try pruned([]) == [name(11), name(12)])
    }

    @Test("A slow time takes no later backup for one of a clock that was ahead")
    func slow() throws {
        let all: [String] = [name(11), name(12), name(20), name(21)]
        #expect(try pruned([name(10)] + all, unconfirmedAfter: Self.now) == all)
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

    @Test("Files of another cluster stay, and so do unreadable ones, except for old drafts")
    func foreign() throws {
        let theirs: [String] = [name(1), name(2, ".doubtful"), name(3, ".1f.partial"), name(11)]
        let unreadable: [String] = [name(0), name(12, ".1f.partial")]
        _ = try pruned(theirs, content: "2")
        _ = try pruned(unreadable + [name(4, ".1f.partial")], content: "")
        let own: [String] = [name(5)] + (6...8).map { "a-2026-01-02T0\($0)0000Z.\(Self.source(1).tag).db" }
        #expect(try pruned(own) == (theirs + unreadable + own.suffix(2)).sorted())
    }

    @Test("A node's name does not lead out of the directory")
    func slash() throws {
        let directory = BackupDirectory("b/", nodeName: "../a", interval: .seconds(1), keepCount: 1) { _ in [:] }
        #expect(try directory.path(of: Self.source(1), at: Self.now + 999) == "b/..%2Fa-2026-01-02T120000Z.db")
    }
}
