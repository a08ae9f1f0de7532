import ACSReplicatedData
import ACSSimulation
import ACSSimulationSupport
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("The views of sites")
struct SiteViewTests {
    /// One name begins another, and `west` has no rows.
    private static let sites: [String] = ["north", "north-2", "south", "west"]
    private static let wall = WallReading(milliseconds: 9)

    /// Versions of shared records, of those of sites, and of receipts.
    private static func rows(seed: UInt64) -> [EncodedRow] {
        var random = RandomRecords(seed: seed)
        var records: [UserRecord] = []
        for _ in 0..<200 {
            let (id, site): (Int, String) = (random.pick(25), sites[random.pick(3)])
            switch random.pick(5) {
            case 0: records.append(random.record("\(id)", in: "products"))
            case 1: records.append(random.record("\(id)@\(site)", in: Receipt.collection))
            case 2: records.append(random.record("\(site):\(id)", in: "a@"))
            default: records.append(random.record("\(site):\(id)", in: "products@"))
            }
        }
        records += neighbours.map { random.record($0.id, in: $0.collection) }
        return records.map { EncodedRow($0) }
            + [EncodedRow(.created(key: "c@/south:1", text: "t", atMilliseconds: 1, stamp: random.stamp()))]
    }

    /// A shared record and one of a site in the same bucket.
    private static let neighbours: [RowKey] = {
        let hasher: RowHasher = ClusterIdentity.tested.hasher
        let own = Dictionary(grouping: (0..<500).map { RowKey(.record, "b@/south:\($0)") }) { hasher.keyHash($0) >> 48 }
        for shared in (0...).lazy.map({ RowKey(.record, "b/\($0)") }) {
            if let found = own[hasher.keyHash(shared) >> 48] { return [shared, found[0]] }
        }
        return []
    }()

    /// Asks for all rows of the hub, foreign ones too. Each view must answer like a store that has only its rows.
    private func expectViews(of hub: some ReplicaStore, _ summaries: SiteSummaries) async throws {
        let (whole, all) = (try await hub.topSums(), try await hub.page(after: nil, maxBytes: 1 << 30).rows)
        let hashes: [UInt64] = all.map { whole.cluster.hasher.keyHash($0.key) }
        let wants: [BucketWant] = hashes.map { BucketWant(bucket: UInt16($0 >> 48), keyHashes: [$0]) }
        let buckets: [UInt16] = Set(wants.map(\.bucket)).sorted()
        var noRoom = ReadLimit()
        noRoom.maxBytes = 0
        var places: [RowPlace] = []
        for want in wants { places += try await hub.rows([want], limit: noRoom).rest }
        let questions: [StoreQuestion] = [
            .bucketSums(tops: Set(buckets.map { UInt8($0 >> 8) }).sorted()), .digests(buckets: buckets, ReadLimit()),
            .compare(buckets.map { BucketDigests(bucket: $0, entries: []) }, ReadLimit()),
            .compare(try await hub.digests(buckets: buckets, limit: ReadLimit()), ReadLimit()),
            .rows(wants, ReadLimit()), .page(after: nil, maxBytes: 1 << 30),
        ]
        #expect(Set(summaries.bySite.keys) == Set(all.compactMap(\.key.site)) && places.count == all.count)

        for site in Self.sites.map({ SiteID($0) }) {
            var till = MemoryReplica(nodeID: NodeID(9), cluster: whole.cluster)
            _ = till.merge(all.filter { $0.key.isVisible(at: site) }, at: Self.wall)
            let view = View(store: hub, site: site)
            let top = try await view.topSums()
            #expect(top.summary == till.summary && top.sums == till.topSums.sums)
            #expect(summaries.view(of: site, in: whole.summary) == till.summary)
            for question in questions + all.map({ .page(after: $0.key, maxBytes: 1) }) {
                let (found, expected) = (try await view.answer(question), till.answer(question, at: Self.wall))
                #expect(found.inKeyOrder == expected.inKeyOrder)
            }
            #expect(try await view.rows(at: places, limit: ReadLimit()).rows == till.sortedRows)
        }
    }

    private func expectViews(of shop: Shop) async throws {
        try await expectViews(of: shop.store, shop.store.replicaState.siteSummaries)
    }

    @Test("The model answers in each view like a store with only those rows", arguments: 1...2 as ClosedRange<UInt64>)
    func model(seed: UInt64) async throws {
        var hub = MemoryReplica(nodeID: NodeID(1), cluster: .tested)
        _ = hub.merge(Self.rows(seed: seed), at: Self.wall)
        try await expectViews(of: Model(replica: hub), hub.siteSummaries)
        hub.collectAll()
        try await expectViews(of: Model(replica: hub), hub.siteSummaries)
        hub.adopt(ClusterIdentity(madeAt: 0, key0: 0, key1: 0))
        try await expectViews(of: Model(replica: hub), hub.siteSummaries)
    }

    @Test("So does the store: from its saved tree, with the changes since, and after a collection")
    func savedTree() async throws {
        let shop = try Shop { $0.minUnsavedRows = 100 }
        _ = try await shop.store.merge(Self.rows(seed: 1))
        try await shop.restart()
        let saved = try shop.rows("SELECT count(*) FROM tree WHERE part > 256 AND substr(value, 1, 1) = x'04'")
        #expect(saved == ["3"])
        try await expectViews(of: shop)

        _ = try await shop.store.merge(Array(Self.rows(seed: 2).prefix(40)))
        try shop.directory.copyDatabase(to: "crashed.db")
        var configuration = StoreConfiguration.test(shop.directory.file("crashed.db"))
        configuration.collections = [shop.layout]
        let crashed = try Store.open(configuration)
        try await expectViews(of: crashed, crashed.replicaState.siteSummaries)
        while try await !crashed.prove() {}
        #expect(crashed.outsideChanges == OutsideChanges() && crashed.summary == shop.store.summary)
        await crashed.close()

        _ = try await shop.store.collectAlone(age: .seconds(-1))
        try await expectViews(of: shop)
    }

    @Test("The views follow the repair of damage")
    func damage() async throws {
        let shop = try Shop()
        _ = try await shop.store.merge(Self.rows(seed: 3))
        try await shop.edit("UPDATE acs_records SET bytes = x'00' WHERE extern_id GLOB '*@/north:1*'")
        try await shop.store.scrubAll()
        #expect(shop.store.outsideChanges.damaged > 0)
        try await expectViews(of: shop)
    }

    @Test("The views follow a new key of the tree")
    func newKey() async throws {
        let shop = try Shop { $0.newCluster = { _ in ClusterIdentity(madeAt: 9, key0: 7, key1: 8) } }
        _ = try await shop.store.merge(Self.rows(seed: 4))
        let before = shop.store.summary
        try await shop.store.adopt(ClusterIdentity(madeAt: 0, key0: 1, key1: 2))
        try #require(shop.store.summary != before)
        try await expectViews(of: shop)
    }

    @Test("A bulk load shows its last key only to the site of that key", arguments: StoreKind.allCases)
    func resumeKey(kind: StoreKind) async throws {
        let hub = try kind.make(TestClock())
        var random = RandomRecords(seed: 1)
        let row = EncodedRow(random.record("north:1", in: "a@"))
        _ = try await hub.replica.answer(.bulkLoad([row], from: Watermark()))
        #expect(try await View(store: hub.replica, site: SiteID("north")).topSums().resumeKey == row.key)
        #expect(try await View(store: hub.replica, site: SiteID("south")).topSums().resumeKey == RowKey(.todo, ""))
    }
}

/// A store as one site sees it.
private struct View: ReplicaStore {
    let store: any ReplicaStore
    let site: SiteID

    func answer(_ question: StoreQuestion) async throws -> StoreAnswer {
        try await store.answer(.inView(site, question))
    }
}

/// The model, for the questions that change nothing.
private struct Model: ReplicaStore {
    let replica: MemoryReplica

    func answer(_ question: StoreQuestion) -> StoreAnswer {
        var copy: MemoryReplica = replica
        return copy.answer(question, at: WallReading(milliseconds: 9))
    }
}

extension StoreAnswer {
    /// The two stores order the rows of one bucket differently.
    fileprivate var inKeyOrder: StoreAnswer {
        guard case .compare(var comparison) = self else { return self }
        comparison.ours.rows.sort { $0.key < $1.key }
        return .compare(comparison)
    }
}
