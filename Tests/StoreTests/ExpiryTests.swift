import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing
import Transport

@Suite("Records with a time to live")
struct ExpiryTests {
    private let directory: TemporaryDirectory
    private let time = LockedBox<Int64>(1_800_000_000_000)
    /// How far the confirmed time is behind.
    private let doubt = LockedBox<Int64>(0)
    private let events = LockedBox<[String]>([])

    init() throws { directory = try TemporaryDirectory() }

    private func open(showsExpiry: Bool = true) throws -> (Store, RecordQuery) {
        let layout = try #require(
            CollectionLayout("products", fields: try Shop.layout().fields + (showsExpiry ? [.expiresAt] : [])))
        var configuration = StoreConfiguration.test(directory.file())
        configuration.collections = [layout]
        configuration.wallClock = { [time, doubt] in
            WallReading(milliseconds: time.value, confirmedMilliseconds: time.value - doubt.value)
        }
        configuration.onChanges = { [events] in events.value += $0[.record]?.map(\.verb) ?? ["reset"] }
        return (try Store.open(configuration), RecordQuery(layout))
    }

    @discardableResult
    private func write(_ action: RecordWrite.Action, _ id: String, _ ttl: TimeToLive, to store: Store) async throws
        -> RecordOutcome
    {
        var write = product(action, id)
        write.timeToLive = ttl
        return try await store.write([write])[0]
    }

    @Test("an unconfirmed time hides a record, and lets no create replace it")
    func unconfirmed() async throws {
        let (store, _) = try open()
        try await write(.create, "a", .milliseconds(1_000), to: store)
        time.value += 5_000
        doubt.value = 5_000
        #expect(try await store.record(productKey("a")) == nil)
        #expect(try await write(.patch, "a", .never, to: store) == .missing)
        guard case .exists = try await write(.create, "a", .never, to: store),
            case .updated = try await write(.upsert, "a", .never, to: store)
        else { throw TestFailure("the record was replaced") }
        await store.close()
    }

    @Test("a step moves each expiry once that the slow time has set, unless it had passed")
    func shifted() async throws {
        let (store, _) = try open()
        try await write(.create, "earlier", .milliseconds(60_000), to: store)
        time.value += 10_000
        let since = time.value
        try await write(.create, "over", .milliseconds(1_000), to: store)
        for index in 0..<600 { try await write(.create, "slow \(index)", .milliseconds(60_000), to: store) }
        time.value += 32_000
        try await write(.create, "later", .milliseconds(60_000), to: store)
        try await store.shiftExpiries(ExpiryShift(since: since, before: since + 2_000, milliseconds: 30_000))
        let records = try await store.items(of: .collection("products"), after: nil, maxBytes: 1 << 20)
        let ends = records.compactMap { $0.record?.expiresAtMilliseconds }.map { $0 - since }
        #expect(ends == [50_000, 92_000] + Array(repeating: 90_000, count: 600))
        await store.close()
    }

    @Test("no read shows an expired record, whatever the node declares", arguments: [true, false])
    func hidden(showsExpiry: Bool) async throws {
        let (store, query) = try open(showsExpiry: showsExpiry)
        for id in ["short", "renewed", "kept"] { try await write(.create, id, .milliseconds(1_000), to: store) }
        time.value += 999
        try await write(.patch, "renewed", .milliseconds(1_000), to: store)
        try await write(.patch, "kept", .never, to: store)
        #expect(try await store.count(query, timeLimit: .seconds(60)) == 3)
        time.value += 1
        #expect(try await store.record(productKey("short")) == nil)
        #expect(
            try await store.page(query, timeLimit: .seconds(60)).rows.map { $0[0] } == [
                .string("kept"), .string("renewed"),
            ])
        #expect(try await store.items(of: .collection("products"), after: nil, maxBytes: 1 << 20).count == 2)
        #expect(try await write(.patch, "short", .never, to: store) == .missing)
        await store.close()
    }

    @Test("an expiry is reported once, and a clock that goes back over it resets the readers")
    func reports() async throws {
        let (store, _) = try open()
        try await write(.create, "a", .milliseconds(1_000), to: store)
        for step in [2_000, 10, -1_500, 1_500] as [Int64] {
            time.value += step
            try await store.reportExpiries()
        }
        try await store.sweep(upTo: time.value)
        #expect(events.value == ["created", "deleted", "reset", "deleted"])
        #expect(store.nextExpiry == nil && store.recordCount == 0)
        await store.close()
    }

    @Test("a sweep after a restart takes all expired records, and no other")
    func sweep() async throws {
        var (store, _) = try open()
        var writes = (0..<700).map { product(.create, "\($0)") }
        for index in writes.indices { writes[index].timeToLive = .milliseconds(index < 600 ? 5 : 6) }
        _ = try await store.write(writes)
        await store.close()
        store = try open().0
        #expect(store.nextExpiry == time.value + 5)
        try await store.sweep(upTo: time.value + 5)
        #expect(store.nextExpiry == time.value + 6)
        #expect(try OtherProgram(directory.file()).rows("SELECT count(*) FROM products") == ["100"])
        await store.close()
    }

    @Test("a create over an expired record wins over the tombstone of another node's sweep")
    func createdAgain() async throws {
        let (store, _) = try open()
        try await write(.create, "a", .milliseconds(1), to: store)
        let old = try #require(try await store.record(productKey("a"))?.record)
        time.value += 1
        try await write(.create, "a", .never, to: store)
        _ = try await store.merge([EncodedRow(old.swept(by: .init(.max)))])
        #expect(try await store.record(productKey("a")) != nil)
        await store.close()
    }
}
