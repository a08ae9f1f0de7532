import ACSCluster
@testable import ACSReplicatedData
@testable import ACSReplication
import ACSSimulation
import ACSSimulationSupport
import ACSTestSupport
import Testing
import Transport

/// Both sides of a walk, driven as by the core.
@Suite("Walks between replicas")
struct WalkTests {
    @Test("Any two replicas are equal after one walk, and each has the rows of both", arguments: 0..<60)
    func equalAfterwards(seed: Int) throws {
        var random = RandomRows(seed: UInt64(seed))
        var left = MemoryReplica(nodeID: NodeID(1))
        var right = MemoryReplica(nodeID: NodeID(2))
        let scale = [0, 1, 5, 300][random.int(4)]
        for _ in 0..<(scale * (1 + random.int(3))) {
            let row = random.row(key: ByteString("key \(random.int(1 + scale * 2))"))
            if random.int(3) > 0 { _ = left.merge([row]) }
            if random.int(3) > 0 { _ = right.merge([row]) }
        }
        var expected = left
        _ = expected.merge(right.sortedRows, at: reading(.max))
        let result = try WalkPair.run(&left, &right)
        #expect(left.sortedRows == expected.sortedRows)
        #expect(right.sortedRows == expected.sortedRows)
        #expect(left.summary == right.summary)
        #expect(result.initiator.isPeerSynced)
    }

    /// Keys of one bucket, of three, and of any.
    private static let keySets = [keys(5, buckets: 1), keys(40, buckets: 3), keys(300, buckets: 65_536)]

    private static func keys(_ maxCount: Int, buckets: UInt64) -> [ByteString] {
        let hasher = ClusterIdentity.tested.hasher
        var keys: [ByteString] = []
        for number in 0..<400_000 where keys.count < maxCount {
            let key = ByteString("key \(number)")
            if hasher.keyHash(RowKey(.todo, key)) >> 48 < buckets { keys.append(key) }
        }
        return keys
    }

    @Test(
        "Any limit on an answer, and any number of rows in a bucket, leave both replicas equal after one walk",
        arguments: 0..<40)
    func equalInParts(seed: Int) throws {
        var random = RandomRows(seed: UInt64(seed))
        var left = MemoryReplica(nodeID: NodeID(1))
        var right = MemoryReplica(nodeID: NodeID(2))
        for key in Self.keySets[seed % 3] {
            let row = random.row(key: key)
            if random.int(4) > 0 { _ = left.merge([row]) }
            if random.int(4) > 0 { _ = right.merge(random.int(2) > 0 ? [row] : [random.row(key: key)]) }
        }
        let limit = ReadLimit(rows: 1 + random.int(5), bytes: 1 + random.int(300))
        let result = try WalkPair.run(&left, &right, limit: limit)
        #expect(left.sortedRows == right.sortedRows)
        #expect(result.largestAnswerOfMany <= limit.maxBytes)
    }

    @Test("In a walk between a tiny and a large replica, neither side holds more than a small part of the rows at once")
    func bounded() throws {
        for (few, many) in [(0, 1), (1, 0)] {
            var replicas = [MemoryReplica(nodeID: NodeID(1)), MemoryReplica(nodeID: NodeID(2))]
            let rows = (0..<40_000).map { EncodedRow(row("key \($0)")) }
            _ = replicas[many].merge(rows, at: reading(.max))
            _ = replicas[few].merge([row("another")])
            let limit = ReadLimit(rows: 4_096, bytes: 16 * 1024)
            var (left, right) = (replicas[0], replicas[1])
            let result = try WalkPair.run(&left, &right, limit: limit)
            #expect(left.summary == right.summary && left.summary.count == 40_001)
            #expect(result.largestAnswer <= 16 * 1024)
            #expect(result.toInitiator.allSatisfy { $0.count <= ReconciliationMessage.targetBytes })
        }
    }

    @Test("Large rows of one bucket are sent one by one, whichever side opens the walk", arguments: [true, false])
    func largeRows(isMine: Bool) throws {
        let hasher = ClusterIdentity.tested.hasher
        let keys = (0..<3_000_000).lazy.map { ByteString("key \($0)") }.filter {
            hasher.keyHash(RowKey(.todo, $0)) >> 48 == 7
        }.prefix(
            12)
        let text = String(repeating: "x", count: 200 * 1024)
        var large = MemoryReplica(nodeID: NodeID(1))
        _ = large.merge(keys.map { EncodedRow(row($0, text: text)) }, at: reading(.max))
        var small = MemoryReplica(nodeID: NodeID(2))
        _ = small.merge([row("another")])
        let limit = ReadLimit(rows: 4_096, bytes: 450 * 1024)
        let result =
            try isMine ? WalkPair.run(&large, &small, limit: limit) : WalkPair.run(&small, &large, limit: limit)
        #expect(large.summary == small.summary && large.summary.count == 13)
        #expect(result.largestAnswer <= 450 * 1024 && result.questionCount > 12)
    }

    @Test("A walk fails if the peer repeats a bucket, or wants rows that it was not told of")
    func greed() throws {
        var responder = ReconciliationDonor(node: NodeID(1), isSynced: true)
        _ = responder.begin()
        let open = ReconciliationMessage.Open(
            node: NodeID(2), cluster: .tested, summary: TreeSummary(root: 1, count: 1),
            topSums: .init(repeating: 0, count: 256))
        _ = try responder.received(.open(open))
        let sums = TopSums(
            summary: TreeSummary(root: 2, count: 1), sums: .init(repeating: 0, count: 256), cluster: .tested)
        _ = try responder.answered(.topSums(sums))
        let digests = ReconciliationMessage.digests([BucketDigests(bucket: 5, entries: [])])
        _ = try responder.received(digests)
        _ = try responder.answered(.compare(Comparison(ours: RowBatch(bucketCount: 1), wanted: [])))
        #expect(throws: ReconciliationError.malformed) { _ = try responder.received(digests) }

        var initiator = ReconciliationInitiator(node: NodeID(1))
        _ = initiator.begin()
        _ = try initiator.answered(.topSums(sums))
        _ = try initiator.received(.accepted(wallMilliseconds: 0))
        _ = try initiator.received(.sums([.init(top: 0, sums: .init(repeating: 1, count: 256))]))
        _ = try initiator.answered(.bucketSums([.init(repeating: 0, count: 256)]))
        _ = try initiator.received(.sums([]))
        _ = try initiator.answered(.digests([BucketDigests(bucket: 0, entries: [.init(keyHash: 1, rowHash: 1)])]))
        let most = ReconciliationInitiator.maxBatchBuckets
        for wants in [
            [BucketWant(bucket: 0, keyHashes: [1, 1])],
            (0...UInt16(most)).map { BucketWant(bucket: $0, keyHashes: []) },
            [BucketWant(bucket: 1, keyHashes: []), BucketWant(bucket: 0, keyHashes: [])],
        ] {
            var copy = initiator
            #expect(throws: ReconciliationError.malformed) { _ = try copy.received(.wants(wants)) }
        }
    }

    @Test("A node that takes over an agreed identity has not agreed to it yet, and a founded identity stays founded")
    func agreement() {
        let (old, new) = (ClusterIdentity(madeAt: 1, key0: 1, key1: 1), ClusterIdentity(madeAt: 2, key0: 2, key1: 2))
        #expect(!old.givesWay(to: new) && old.givesWay(to: new.at(.agreed)) && !new.at(.agreed).givesWay(to: old))
        #expect(!new.givesWay(to: new.at(.agreed)) && new.givesWay(to: new.founded))
        #expect(old.taking(over: new.at(.agreed)) == new && old.taking(over: new.founded) == new.founded)
        // With its own identity a node goes on from stage to stage.
        #expect(new.taking(over: new.at(.agreed)) == new.at(.agreed) && new.founded.taking(over: new) == nil)
    }

    @Test("A walk ends if one side takes over another identity midway, since each row is in another bucket then")
    func otherKey() throws {
        let open = ReconciliationMessage.Open(
            node: NodeID(2), cluster: .tested, summary: TreeSummary(root: 1, count: 1),
            topSums: .init(repeating: 0, count: 256))
        var responder = ReconciliationSide(ReconciliationDonor(node: NodeID(1), isSynced: true))
        _ = try responder.received(.open(open))
        let sums = TopSums(
            summary: TreeSummary(root: 2, count: 1), sums: .init(repeating: 0, count: 256), cluster: .tested)
        _ = try responder.answered(.topSums(sums), of: .tested)
        _ = try responder.received(.digests([BucketDigests(bucket: 5, entries: [])]))
        var other = responder
        let comparison = StoreAnswer.compare(Comparison(ours: RowBatch(bucketCount: 1), wanted: []))
        _ = try responder.answered(comparison, of: ClusterIdentity.tested.founded)
        #expect(throws: ReconciliationError.refused(.busy)) {
            _ = try other.answered(comparison, of: ClusterIdentity(madeAt: 1, key0: 8, key1: 9))
        }
    }

    @Test("A donor whose store fails still gives all its rows, and says that it lacks some of the other side's")
    func failingStore() throws {
        var responder = ReconciliationDonor(node: NodeID(1), isSynced: true)
        _ = responder.begin()
        let open = ReconciliationMessage.Open(
            node: NodeID(2), cluster: .tested, summary: TreeSummary(root: 1, count: 1),
            topSums: .init(repeating: 0, count: 256))
        _ = try responder.received(.open(open))
        #expect(responder.storeFailed() == nil)
        _ = try responder.answered(
            .topSums(
                TopSums(
                    summary: TreeSummary(root: 2, count: 1), sums: .init(repeating: 0, count: 256), cluster: .tested)))
        for _ in 0..<3 {
            _ = try responder.received(.rows([EncodedRow(row("k"))]))
            #expect(responder.storeFailed() == ReconciliationTurn(then: .receive))
        }
        // The donor asks for no more rows, since it could not store them.
        _ = try responder.received(.digests([BucketDigests(bucket: 5, entries: [])]))
        let comparison = Comparison(ours: RowBatch(bucketCount: 1), wanted: [BucketWant(bucket: 5, keyHashes: [1])])
        #expect(try responder.answered(.compare(comparison)).messages == [ReconciliationMessage.wants([]).encoded()])
        let end = try responder.received(.finish)
        #expect(
            end.messages == [
                ReconciliationMessage.done(.init(isSynced: true, hasAll: false, hasRoster: true)).encoded()
            ])
        guard case .finished(let outcome) = end.next else { throw ReconciliationError.malformed }
        #expect(!outcome.isWhole && outcome.failedMergeCount == 3)
    }

    @Test(
        "After a walk replicas of two clusters have one key: that of the founded cluster, or else of the older one",
        arguments: [(false, false), (true, false), (false, true)])
    func twoClusters(isLeftFounded: Bool, isRightFounded: Bool) throws {
        for count in [0, 1, 300] {
            let older = ClusterIdentity(madeAt: 1, key0: 3, key1: 4, stage: isLeftFounded ? .founded : .begun)
            let newer = ClusterIdentity(madeAt: 2, key0: 1, key1: 2, stage: isRightFounded ? .founded : .begun)
            for isLeading in [true, false] {
                var one = MemoryReplica(nodeID: NodeID(1), cluster: older)
                var other = MemoryReplica(nodeID: NodeID(2), cluster: newer)
                _ = one.merge((0..<count).map { EncodedRow(row("left \($0)")) }, at: reading(.max))
                _ = other.merge([row("right")])
                if isLeading {
                    _ = try WalkPair.run(&one, &other)
                } else {
                    _ = try WalkPair.run(&other, &one)
                }
                #expect(one.cluster == other.cluster && one.cluster == (isRightFounded ? newer : older))
                #expect(one.summary == other.summary && one.summary.count == UInt64(count + 1))
            }
        }
    }

    @Test("Replicas of two founded clusters exchange nothing")
    func foreignClusters() throws {
        var one = MemoryReplica(nodeID: NodeID(1), cluster: ClusterIdentity(madeAt: 1, key0: 3, key1: 4).founded)
        var other = MemoryReplica(nodeID: NodeID(2), cluster: ClusterIdentity(madeAt: 2, key0: 1, key1: 2).founded)
        _ = one.merge([row("left")])
        _ = other.merge([row("right")])
        #expect(throws: ReconciliationError.refused(.otherCluster)) { _ = try WalkPair.run(&one, &other) }
        #expect(one.rows.count == 1 && other.rows.count == 1)
        var third = MemoryReplica(nodeID: NodeID(3), cluster: ClusterIdentity(name: 9, madeAt: 2, key0: 1, key1: 2))
        #expect(throws: ReconciliationError.refused(.otherCluster)) { _ = try WalkPair.run(&one, &third) }
    }

    private func row(_ key: ByteString, text: String = "t") -> Row {
        .created(
            key: key, text: ByteString(text), atMilliseconds: 1,
            stamp: Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(1)))
    }

    @Test("Equal replicas find out that they are equal in one round trip of 2 kB")
    func equalIsCheap() throws {
        var left = replica(1, count: 500)
        var right = left
        let result = try WalkPair.run(&left, &right, responderNode: NodeID(2))
        #expect(result.initiator.roundTrips == 1)
        #expect(result.bytes < 2_200)
        #expect(!result.initiator.isProductive)
    }

    @Test("100 different rows among 20,000 are repaired in three round trips, at the cost of the difference")
    func differenceIsCheap() throws {
        var left = replica(1, count: 20_000)
        var right = left
        for index in 0..<50 {
            _ = left.update("key \(index * 7)", text: "left", at: reading(50_000))
            _ = right.delete("key \(index * 11 + 3)", at: reading(50_000))
        }
        let result = try WalkPair.run(&left, &right, responderNode: NodeID(2))
        #expect(left.sortedRows == right.sortedRows)
        #expect(result.initiator.roundTrips <= 3)
        #expect(result.bytes < 300_000)
    }

    @Test("An empty replica is filled in key order, in pages")
    func fullSync() throws {
        var left = MemoryReplica(nodeID: NodeID(2))
        var right = replica(1, count: 5_000)
        _ = right.delete("key 17", at: reading(60_000))
        let result = try WalkPair.run(&left, &right)
        #expect(left.sortedRows == right.sortedRows)
        #expect(result.initiator.mergedCount == 5_000)
        let keys = try result.toInitiator.flatMap { message -> [ByteString] in
            guard case .rows(let rows) = try ReconciliationMessage.decode(message) else { return [] }
            return rows.map(\.key.text)
        }
        #expect(keys.count == 5_000)
        #expect(keys == keys.sorted())
    }

    @Test("Rows from a clock that is too far ahead are merged and counted")
    func ahead() throws {
        var left = replica(1, count: 3)
        var right = MemoryReplica(nodeID: NodeID(2))
        _ = right.create("future", text: "x", at: reading(999_999))
        let result = try WalkPair.run(&left, &right, at: WallReading(milliseconds: 500_000, isAgreed: true))
        #expect(result.initiator.aheadCount == 1)
        #expect(result.initiator.furthestAhead?.time.milliseconds == 999_999)
        #expect(left.visible("future") != nil)
        #expect(right.visible("key 1") != nil)
    }

    private func replica(_ node: UInt64, count: Int) -> MemoryReplica {
        var replica = MemoryReplica(nodeID: NodeID(node))
        for index in 0..<count {
            _ = replica.create("key \(index)", text: "text \(index)", at: reading(Int64(10_000 + index)))
        }
        return replica
    }
}
