@testable import ACSReplicatedData
@testable import ACSStore
import Testing
import Transport

@Suite("What writes with a key have replaced")
struct DisplacedVersionTests {
    private let clock = TestClock(1_800_000_000_000)

    /// A shop with tea. It has the writes of its replicas up to `caughtUp`.
    private func shop(hasReplica: Bool = true, caughtUp: TestClock = TestClock(0)) async throws -> Shop {
        let shop = try Shop(Shop.mergingLayout(), clock: clock) { $0.caughtUpTo = { caughtUp.milliseconds } }
        var roster = Roster()
        roster.admit(Roster.Replica(nodeID: hasReplica ? NodeID(7) : shop.store.nodeID, name: "node"))
        _ = try await shop.store.collect(.amend(roster))
        try await send(product(.put, "tea", ["name": .string("old")]), to: shop)
        return shop
    }

    private func send(_ write: RecordWrite, to shop: Shop) async throws {
        clock.milliseconds += 1
        let key = IdempotencyKey(hashOfKey: UInt128(clock.milliseconds), fingerprint: 1)
        _ = try await withCheckedThrowingContinuation { answer in
            shop.store.submit([write], mode: .atomic, key: key, for: nil) { answer.resume(with: $0) }
        }
    }

    private func rename(in shop: Shop, to name: String = "new") async throws {
        try await send(product(.patch, "tea", ["name": .string(name)]), to: shop)
    }

    private func kept(in shop: Shop) async throws -> Int {
        try await shop.store.repair(after: nil)
        guard try !shop.rows("SELECT 1 FROM sqlite_schema WHERE name = 'acs_displaced'").isEmpty else { return 0 }
        return try shop.rows("SELECT record FROM acs_displaced").count
    }

    @Test("Nothing is kept of a create or an increment, or without another replica", arguments: [false, true])
    func needless(hasReplica: Bool) async throws {
        let shop = try await shop(hasReplica: hasReplica)
        var sale = product(.patch, "tea")
        sale.changes.operations = [(ArraySlice("stock".utf8), .add(1, within: .min ... .max))]
        for _ in 0..<2 { try await send(sale, to: shop) }
        #expect(try await kept(in: shop) == 0)
        try await rename(in: shop)
        #expect(try await kept(in: shop) == (hasReplica ? 1 : 0))
    }

    @Test("It stays until the node has caught up, or for a week", arguments: [false, true])
    func life(catchesUp: Bool) async throws {
        let caughtUp = TestClock(0)
        let shop = try await shop(caughtUp: caughtUp)
        try await rename(in: shop)
        clock.milliseconds += 6 * 86_400_000
        try await shop.restart()
        #expect(try await kept(in: shop) == 1)
        if catchesUp { caughtUp.milliseconds = clock.milliseconds } else { clock.milliseconds += 2 * 86_400_000 }
        #expect(try await kept(in: shop) == 0)
    }

    @Test("A damaged one is not used", arguments: [false, true])
    func damage(isDamaged: Bool) async throws {
        let shop = try await shop()
        try await rename(in: shop)
        try await shop.restart(sql: isDamaged ? "UPDATE acs_displaced SET checksum = ~checksum" : "")
        let time = try #require(try shop.rows("SELECT time FROM acs_displaced").first.flatMap { UInt64($0) })
        let id = DisplacedVersion.ID(time: HybridTime(rawValue: time), record: productKey("tea"))
        let row = try DisplacedVersions.row(id, Connection(path: shop.directory.file(), mode: .readOnly))
        #expect((row == nil) == isDamaged)
    }

    @Test("The oldest go beyond the limit")
    func limit() async throws {
        let shop = try await shop()
        try await rename(in: shop)
        try await rename(in: shop, to: "newer")
        let last = "time = (SELECT max(time) FROM acs_displaced)"
        try await shop.restart(
            sql: "UPDATE acs_displaced SET total = total + \(DisplacedVersions.maxBytes) WHERE \(last)")
        try await rename(in: shop, to: "newest")
        #expect(try await kept(in: shop) == 2)
    }
}
