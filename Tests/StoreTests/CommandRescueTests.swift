import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing

@Suite("What a replica loses to a drop or a compaction")
struct CommandRescueTests {
    private let clock = TestClock(1_800_000_000_000)

    /// Both have `tea` and `mate`. Only the depot has a sale of `tea`, and only the office one of `mate`.
    private func sites() async throws -> (office: Shop, depot: Shop) {
        let (office, depot): (Shop, Shop) = (try shop(), try shop())
        for id in ["tea", "mate"] {
            try await office.write(.put, id, ["stock": .integer(100)])
            try await office.add(-1, to: id)
            try await office.send(id, to: depot)
        }
        clock.milliseconds += 1
        try await depot.add(-5, to: "tea")
        try await office.add(-2, to: "mate")
        clock.milliseconds += 1
        return (office, depot)
    }

    private func shop() throws -> Shop { try Shop(Shop.mergingLayout(), clock: clock) }

    private func drop(in shop: Shop) async throws {
        clock.milliseconds += 1
        try await shop.store.markDeletes(of: "products")
        _ = try await shop.store.drop("products", after: nil)
    }

    private func rescued(in shop: Shop) async throws -> [String] {
        let items: [Item] = try await shop.store.items(of: .rescued, after: nil, maxBytes: 1 << 20)
        return items.compactMap(\.record).map { "\($0.key.id) \($0[ArraySlice("stock".utf8)].count)" }
    }

    @Test(
        "only a record with an unseen write is rescued",
        arguments: [
            "drop", "compact", "compact compact", "compact delete", "drop create", "drop create drop", "delete drop",
        ], [false, true])
    func unseenWrite(steps: String, isOfficeFirst: Bool) async throws {
        let (office, depot): (Shop, Shop) = try await sites()
        let actions: [Substring: RecordWrite.Action] = ["compact": .compact, "delete": .delete, "create": .create]
        for step in steps.split(separator: " ") {
            guard let action = actions[step] else {
                try await drop(in: office)
                continue
            }
            for id in ["tea", "mate"] { try await office.write(action, id) }
        }
        let hub: Shop = try shop()
        for id in ["tea", "mate"] {
            if isOfficeFirst { try await depot.send(id, to: office) }
            try await office.send(id, to: hub)
            try await hub.send(id, to: depot)
        }
        #expect(try await rescued(in: depot) == ["tea 94"])
        #expect(office.store.rescuedCount == 0 && hub.store.rescuedCount == 0)
    }

    @Test("an ordinary delete rescues nothing, also of a record that was compacted before", arguments: [false, true])
    func ordinaryDelete(isCompacted: Bool) async throws {
        let (office, depot): (Shop, Shop) = try await sites()
        if isCompacted {
            try await office.write(.compact, "mate")
            try await office.send("mate", to: depot)
        }
        try await depot.add(-5, to: "mate")
        try await office.write(.delete, "mate")
        try await office.send("mate", to: depot)
        #expect(depot.store.rescuedCount == 0)
        #expect(try depot.rows("SELECT count(*) FROM acs_records WHERE extern_id LIKE 'acs_conflicts/%'") == ["1"])
    }

    @Test("the writes of more nodes than a record has marks for are not taken for unseen ones")
    func manyWriters() async throws {
        let (office, depot): (Shop, Shop) = try await sites()
        for _ in 0..<70 {
            let former: Shop = try shop()
            clock.milliseconds += 1
            try await office.send("mate", to: former)
            try await former.add(-1, to: "mate")
            try await former.send("mate", to: office)
        }
        try await office.send("mate", to: depot)
        try await office.write(.compact, "mate")
        try await office.send("mate", to: depot)
        #expect(depot.store.rescuedCount == 0)
    }
}
