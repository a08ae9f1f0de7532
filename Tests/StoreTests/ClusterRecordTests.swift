import ACSMembership
import ACSReplicatedData
import ACSSimulation
import ACSSimulationSupport
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("The cluster that a database belongs to", .timeLimit(.minutes(5)))
struct ClusterRecordTests {
    private let directory: TemporaryDirectory
    private let member = KnownMember(
        name: "b", nodeID: NodeID(7), address: PeerAddress(host: .v4(0x0a00_0002), port: 1))

    init() throws { directory = try TemporaryDirectory() }

    private func open(name: String = "one", leads: String = "10.0.0.2:7946") throws -> Store {
        var configuration = StoreConfiguration(path: directory.file())
        configuration.synchronous = .normal
        configuration.place = ClusterPlace(name: name, leads: leads)
        return try Store.open(configuration)
    }

    private func reopened(_ store: Store, name: String = "one", leads: String = "10.0.0.2:7946") async throws -> Store {
        await store.close()
        return try open(name: name, leads: leads)
    }

    @Test("Each database has a key of its own, and keeps it")
    func keeps() async throws {
        var store = try open()
        _ = try await store.created("a")
        let (cluster, summary, node) = (store.cluster, store.summary, store.nodeID)
        #expect(!cluster.isFounded)
        store = try await reopened(store)
        #expect(store.cluster == cluster && store.summary == summary && store.nodeID == node)
        let rows = try await allRows(of: store)
        await store.close()
        var configuration = StoreConfiguration(path: directory.file("other.db"))
        configuration.synchronous = .normal
        let other = try Store.open(configuration)
        _ = try await other.merge(rows)
        #expect(other.summary.count == 1 && other.summary != summary)
        await other.close()
    }

    @Test("A store that takes over another cluster hashes its rows with that key, also after a restart")
    func adopts() async throws {
        var store = try open()
        for number in 0..<300 { _ = try await store.created("\(number)") }
        #expect(try await store.delete(.externID("7")))
        let rows = try await allRows(of: store)
        var other = MemoryReplica(nodeID: NodeID(1), cluster: ClusterIdentity(madeAt: 5, key0: 3, key1: 4).named("one"))
        _ = other.merge(rows)
        #expect(store.summary != other.summary)
        try await store.adopt(other.cluster)
        #expect(store.summary == other.summary && store.cluster == other.cluster)
        #expect(try await allRows(of: store) == rows)
        // A later write fits in, and walks find rows by the new key.
        _ = try await store.created("later")
        _ = other.merge(try await allRows(of: store))
        #expect(store.summary == other.summary)
        let buckets = Set(rows.map { UInt16(other.cluster.hasher.keyHash($0.header.key) >> 48) }).sorted()
        #expect(
            try await store.digests(buckets: buckets, limit: .all)
                == other.digests(buckets: buckets, limit: .all))
        store = try await reopened(store)
        #expect(store.summary == other.summary && store.cluster == other.cluster)
        await store.close()
    }

    @Test("An answer for a walk tells of a row that was deleted before it was read")
    func skippedRow() async throws {
        let store = try open()
        _ = try await store.created("a")
        let keyHash = store.cluster.hasher.keyHash(RowKey(.todo, "a"))
        let place = RowPlace(keyHash: keyHash, reference: 1)
        #expect(try await !store.rows(at: [place], limit: .all).hasSkipped)
        #expect(try await store.delete(.externID("a")))
        #expect(try await store.rows(at: [place], limit: .all).hasSkipped)
        await store.close()
    }

    @Test("A page tells of a todo that is not as the store wrote it")
    func skippedInPage() async throws {
        let store = try open()
        _ = try await store.created("a")
        #expect(try await !store.page(after: nil, maxBytes: 1_000).hasSkipped)
        // An open store could take the edit over before the page is read.
        await store.close()
        try OtherProgram(store.path).run("UPDATE todos SET todo = 'edited'")
        let page = try Reader(path: store.path).page(after: nil, maxBytes: 1_000)
        #expect(page.hasSkipped && page.count == 0)
    }

    @Test("A file without rows gets a new identity at each start, until nodes have agreed on one")
    func emptyIsYoung() async throws {
        var store = try open()
        let first = store.cluster
        store = try await reopened(store)
        #expect(!store.cluster.isSameCluster(as: first))
        // The file keeps an identity that others have agreed on, since one of them may have
        // founded the cluster meanwhile.
        let agreed = store.cluster.at(.agreed)
        try await store.adopt(agreed)
        store = try await reopened(store)
        #expect(store.cluster == agreed)
        _ = try await store.created("a")
        let second = store.cluster
        store = try await reopened(store)
        #expect(store.cluster == second)
        await store.close()
    }

    @Test("A founded cluster gives way to no other, and founding changes no root")
    func founded() async throws {
        var store = try open()
        _ = try await store.created("a")
        let summary = store.summary
        let own = store.cluster.founded
        try await store.adopt(own)
        try await store.adopt(ClusterIdentity(madeAt: 0, key0: 3, key1: 4, stage: .founded).named("one"))
        #expect(store.cluster == own && store.summary == summary)
        store = try await reopened(store)
        #expect(store.cluster == own && store.cluster.isFounded)
        await store.close()
    }

    @Test("Under the name of another cluster the todos and the founded key stay, and the old members are gone")
    func otherName() async throws {
        var store = try open()
        _ = try await store.created("a")
        try await store.adopt(store.cluster.founded)
        try await store.saveKnownMembers([member])
        let (cluster, node) = (store.cluster, store.nodeID)
        store = try await reopened(store)
        #expect(try await store.knownMembers() == [member])
        store = try await reopened(store, name: "two")
        #expect(try await store.knownMembers().isEmpty)
        #expect(store.nodeID != node && store.cluster.isForeign(to: cluster) && store.cluster == cluster.named("two"))
        #expect(try await store.todo(externID: "a") != nil)
        store = try await reopened(store)
        #expect(store.cluster == cluster)
        await store.close()
    }

    @Test("A file that has only deletes keeps its identity", arguments: [false, true])
    func onlyDeletes(isCollected: Bool) async throws {
        var store = try open()
        _ = try await store.created("a")
        #expect(try await store.delete(.externID("a")))
        if isCollected { _ = try await store.collectAlone(age: .seconds(-1)) }
        #expect(store.gc.tombstoneCount == (isCollected ? 0 : 1))
        let cluster = store.cluster
        store = try await reopened(store)
        #expect(store.cluster == cluster)
        await store.close()
    }

    @Test("A detached file has no deletes: no floor, no tombstone, and none that another program has made")
    func detachedDeletes() async throws {
        var store = try open()
        for key in ["collected", "deleted", "removed", "kept"] { _ = try await store.created(key) }
        #expect(try await store.delete(.externID("collected")))
        _ = try await store.collectAlone(age: .seconds(-1))
        #expect(try await store.delete(.externID("deleted")))
        #expect(!store.gc.state.watermark.isEmpty && store.gc.tombstoneCount == 1)
        await store.close()
        try OtherProgram(directory.file()).run("DELETE FROM todos WHERE extern_id = 'removed'")
        try IdentityChange.detach.apply(to: directory.file())
        store = try open()
        #expect(try await allRows(of: store).map(\.key.string) == ["kept"])
        #expect(store.gc.state == GCState())
        await store.close()
    }

    @Test("With other seeds a file forgets its members, and nothing else")
    func otherSeeds() async throws {
        var store = try open()
        try await store.adopt(store.cluster.founded)
        try await store.saveKnownMembers([member])
        let (cluster, node) = (store.cluster, store.nodeID)
        store = try await reopened(store, leads: "10.9.0.2:7946")
        #expect(try await store.knownMembers().isEmpty)
        #expect(store.nodeID == node && store.cluster == cluster)
        await store.close()
    }

    @Test("A detached file keeps its todos and belongs to no cluster; a file in use cannot be detached")
    func detached() async throws {
        var store = try open()
        _ = try await store.created("a")
        try await store.adopt(store.cluster.founded)
        try await store.saveKnownMembers([member])
        #expect(throws: StoreError.self) { try IdentityChange.detach.apply(to: directory.file()) }
        let (cluster, node) = (store.cluster, store.nodeID)
        await store.close()
        try IdentityChange.detach.apply(to: directory.file())
        store = try open()
        #expect(try await store.knownMembers().isEmpty)
        #expect(store.nodeID != node && !store.cluster.isSameCluster(as: cluster) && !store.cluster.isFounded)
        #expect(try await store.todo(externID: "a") != nil)
        await store.close()
    }

    @Test("A file of the previous version has a key after its first start")
    func migrated() async throws {
        var store = try open()
        _ = try await store.created("a")
        await store.close()
        try OtherProgram(directory.file()).run(toVersionFour + "DROP TABLE cluster; PRAGMA user_version = 2")
        store = try open()
        #expect(store.summary.count == 1 && store.cluster.madeAt > 0)
        await store.close()
    }
}
