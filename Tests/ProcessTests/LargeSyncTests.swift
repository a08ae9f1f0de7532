import Foundation
import Testing

/// A new node gets a whole database. By default that has 20 MB, since these are debug builds. To test with 100 MB, set
/// `AUTO_CLUSTER_SYNC_DATABASE_MEGABYTES=100`, and `AUTO_CLUSTER_SYNC` to the release executable.
@Suite("Sync of a large database", .serialized)
struct LargeSyncTests {
    private static let megabytes =
        ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_DATABASE_MEGABYTES"].flatMap { Int($0) } ?? 20
    /// A todo with its key and time takes about 500 bytes.
    private static let rowCount = megabytes * 2_000
    /// Most that the memory of either node may grow, besides the index: SQLite's caches (8 MB for the writer, 2 MB for
    /// each reader), pages and messages on their way, and what allocators keep. With 100 MB it grew by 8 and 16 MB.
    private static let maxGrowthBytes = 24 << 20
    /// Memory of the index for each row: 11 bytes (docs/internals/memory.md), and twice that at worst, since arrays
    /// grow by doubling.
    private static let indexBytesPerRow = 22

    @Test("a database of the first version is taken over and synced to a new node", arguments: Transports.all, [0, 1])
    func newNode(transport: String, ownCount: Int) async throws {
        let rowCount: Int = 4_000
        let cluster = try TestCluster(2, transport: transport, seeds: { _ in [0, 1] }, joinTimeout: 0.5)
        try cluster.database(0).fill("a", rowCount)
        if ownCount > 0 { try cluster.database(1).fill("b", ownCount) }
        try cluster.start(0)
        try await cluster.ready(0)
        #expect(try await cluster[0].info().todo_count == rowCount)
        try cluster.start(1)
        try await cluster.settled()
        #expect(try await cluster[1].info().todo_count == rowCount + ownCount)
    }

    @Test(
        "a database of the first version is taken over and synced to a new node, in bounded memory on both",
        .timeLimit(.minutes(10)),
        arguments: Transports.all, [0, 1])
    func measuredNewNode(transport: String, ownCount: Int) async throws {
        // The third node stands alone. Its memory is the baseline of an empty, idle node.
        let cluster = try TestCluster(3, transport: transport, seeds: { $0 == 2 ? [2] : [0, 1] }, joinTimeout: 0.5)
        try cluster.database(0).fill("a", Self.rowCount)
        // An empty node gets pages of rows. A node that has rows compares bucket by bucket.
        if ownCount > 0 {
            try cluster.database(1).fill("b", ownCount)
        }
        try cluster.start(0)
        try cluster.start(2)
        try await cluster.ready(0, within: .seconds(300))
        try await cluster.ready(2)
        let (donor, idle) = (try cluster.process(0), try cluster.process(2).anonymousBytes)
        #expect(try await cluster[0].info().todo_count == Self.rowCount)
        let before = donor.anonymousBytes
        var (donorPeak, joinerPeak) = (0, 0)
        let start = ContinuousClock.now
        try cluster.start(1)
        let joiner = try cluster.process(1)
        try await cluster.eventually("the new node is ready, and both have the same", within: .seconds(300)) {
            donorPeak = max(donorPeak, donor.anonymousBytes)
            joinerPeak = max(joinerPeak, joiner.anonymousBytes)
            guard await cluster[1].isReady else { return false }
            let infos = [try await cluster[0].info(), try await cluster[1].info()]
            return infos[0].fingerprint == infos[1].fingerprint
        }
        let time = ContinuousClock.now - start
        let infos = [try await cluster[0].info(), try await cluster[1].info()]
        // The last rows are stored before the walk has ended.
        try await cluster.eventually("the new node is synced") {
            try await cluster[1].info().synced
        }
        #expect(infos[1].todo_count == Self.rowCount + ownCount)
        let growth = [donorPeak - before, joinerPeak - idle].map { $0 >> 10 }
        print(
            "\(transport), \(Self.rowCount) rows to \(ownCount) in \(time): donor \(before >> 10) KiB and \(growth[0]) more,",
            "joiner \(idle >> 10) KiB and \(growth[1]) more")
        #expect(idle > 0 && joinerPeak > idle)
        #expect(donorPeak - before < Self.maxGrowthBytes, "the donor takes \(growth[0]) KiB more")
        let joinerLimit = Self.maxGrowthBytes + Self.indexBytesPerRow * Self.rowCount
        #expect(joinerPeak - idle < joinerLimit, "the new node takes \(growth[1]) KiB more")
    }
}

extension SQLiteFile {
    /// Makes a database as the first version of the service left it. Its todos have 400 to 499 characters, and keys
    /// that begin with `prefix`.
    fileprivate func fill(_ prefix: String, _ count: Int) throws {
        try run(Self.seedSchema)
        try run(
            """
            WITH RECURSIVE numbers(number) AS (VALUES (1) UNION ALL SELECT number + 1 FROM numbers WHERE number < \(count))
            INSERT INTO todos (extern_id, todo, completed, created_at)
              SELECT printf('\(prefix)-%08d', number), substr(hex(randomblob(250)), 1, 400 + number % 100), number % 3 = 0,
                     '2025-11-08 09:10:11'
              FROM numbers;
            """)
    }
}
