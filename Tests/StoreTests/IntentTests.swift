import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing
import Transport

@Suite("Each intent of a client gets a stamp")
struct IntentTests {
    private let directory: TemporaryDirectory
    private let time = LockedBox<Int64>(1_800_000_000_000)

    init() throws { directory = try TemporaryDirectory() }

    private func open(_ name: String, isConfirmed: Bool = true) throws -> Store {
        var configuration = StoreConfiguration.test(directory.file() + name)
        configuration.collections = [try Shop.layout()]
        configuration.wallClock = { [time] in WallReading(milliseconds: time.value, isAgreed: isConfirmed) }
        return try Store.open(configuration)
    }

    @discardableResult
    private func write(_ action: RecordWrite.Action, _ id: String, _ ttl: TimeToLive?, to store: Store) async throws
        -> RecordOutcome
    {
        var write = product(action, id)
        write.timeToLive = ttl
        time.value += 1
        return try await store.write([write])[0]
    }

    /// Merges the writes that `from` has made since the last call.
    private func send(_ from: Store, to: Store) async throws {
        _ = try await to.merge(from.committed.takeNow(limit: 100))
    }

    @Test("ttl=never on a permanent record wins over an earlier ttl of another node")
    func never() async throws {
        let (one, other) = (try open("one"), try open("other"))
        try await write(.create, "a", .never, to: one)
        try await send(one, to: other)
        try await write(.patch, "a", .milliseconds(1_000), to: other)
        try await write(.put, "a", .never, to: one)
        try await send(other, to: one)
        time.value += 5_000
        #expect(try await one.record(productKey("a")) != nil)
        for store in [one, other] { await store.close() }
    }

    @Test("a delete of an expired record wins over a renewal, but not in a batch that fails", arguments: [false, true])
    func logout(isInBatch: Bool) async throws {
        let (one, other) = (try open("one"), try open("other"))
        try await write(.create, "a", .milliseconds(1_000), to: one)
        try await send(one, to: other)
        try await write(.patch, "a", .never, to: other)
        time.value += 2_000
        let outcomes = try await one.write((isInBatch ? [product(.create, "b")] : []) + [product(.delete, "a")])
        #expect(outcomes.last == .missing && one.recordCount == (isInBatch ? 1 : 0))
        try await send(one, to: other)
        #expect(other.recordCount == (isInBatch ? 1 : 0))
        for store in [one, other] { await store.close() }
    }

    @Test("a batch has one stamp, and answers with the rows that it has stored")
    func batch() async throws {
        let store = try open("one")
        for id in ["old", "again", "gone"] { _ = try await store.write([product(.create, id, ["order": .integer(1)])]) }
        _ = store.committed.takeNow(limit: 100)
        let name: [String: FieldValue.Content] = ["name": .string("z")]
        let outcomes = try await store.write([
            product(.patch, "old", name), product(.create, "new", name), product(.patch, "new", ["name": .string("a")]),
            product(.delete, "again"), product(.create, "again", name), product(.delete, "gone"),
        ])
        let rows = store.committed.takeNow(limit: 100)
        try #require(rows.count == 4)
        #expect(Set(rows.map(\.header.latestStamp)).count == 1)
        #expect(
            rows.map { $0.record?.fields.map(\.value.content) } == [
                [.string("z"), .integer(1)], [.string("a")], [.string("z")], [],
            ])
        #expect(rows[0].record?.fields.last?.stamp == rows[0].header.presenceStamp)
        #expect([outcomes[0], outcomes[2], outcomes[4]] == [.updated(rows[0]), .updated(rows[1]), .created(rows[2])])
        await store.close()
    }

    @Test("an evicted node rescues a record that it has renewed, until that expires", arguments: [false, true])
    func evictedRenewal(isEvicted: Bool) async throws {
        let (one, other) = (try open("one"), try open("other"))
        var roster = Roster()
        for store in [one, other] { roster.admit(Roster.Replica(nodeID: store.nodeID, name: "\(store.nodeID)")) }
        _ = try await other.collect(.amend(roster))
        time.value += 1
        for id in ["renewed", "forgotten"] { try await write(.create, id, .milliseconds(1_000), to: one) }
        try await send(one, to: other)
        try await write(.patch, "renewed", .milliseconds(60_000), to: other)
        time.value += 5_000
        try await one.sweep(upTo: time.value)
        if isEvicted { roster.evict(other.nodeID) }
        _ = try await other.collect(.amend(roster))
        try await send(one, to: other)
        let next = try await other.dropRescued(expiredUpTo: time.value)
        let rescued = try await other.items(of: .rescued, after: nil, maxBytes: 1 << 20).map(\.key)
        #expect(other.recordCount == 0 && rescued == (isEvicted ? [productKey("renewed")] : []))
        if isEvicted { time.value = next }
        #expect(try await other.dropRescued(expiredUpTo: time.value) == .max && other.rescuedCount == 0)
        for store in [one, other] { await store.close() }
    }

    @Test("a guest drops an expired record if other clocks confirm the time", arguments: [false, true], [false, true])
    func guest(doubts: Bool, isConfirmed: Bool) async throws {
        let (one, other) = (try open("one"), try open("other", isConfirmed: isConfirmed))
        try await write(.create, "a", .milliseconds(1_000), to: one)
        let rows = one.committed.takeNow(limit: 100)
        _ = try await other.merge(rows)
        time.value += 5_000
        try await one.sweep(upTo: time.value)
        _ = try await one.collectAlone(age: .zero)
        _ = try await other.collect(.meet(one.gc.state))
        _ = try await other.collect(doubts ? .dispute(rows) : .forget(rows))
        #expect(other.summary.count == (doubts && !isConfirmed ? 1 : 0))
        #expect(other.rescuedCount == (doubts || isConfirmed ? 0 : 1))
        for store in [one, other] { await store.close() }
    }
}
