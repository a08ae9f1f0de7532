import AutoClusterSyncNode
import Testing

@Suite("What the library gives out", .timeLimit(.minutes(5)))
struct RoundTripTests {
    private struct Thing: Codable, Equatable {
        var id: String
        var kind: String?
        var size: String?
        var count: Int?
    }

    private struct OldThing: Codable, Equatable {
        var id: String
        var kind: String?
        var size: Int?
    }

    @Test("A put takes a record that is older than the rules, keeps its hidden value, and judges every other value")
    func getThenPut() async throws {
        let nodes = try TestNodes()
        let old = ["things": Node.Declaration(fields: ["kind": .string, "size": .integer])]
        let original = OldThing(id: "a", kind: "old", size: 5)
        let first = try nodes.alone(old)
        let version = try await first.run {
            let things = try first.collection("things", of: OldThing.self)
            try await things.put(original)
            return try await things.entry("a")?.version
        }
        let second = try nodes.alone([
            "things": Node.Declaration(fields: [
                "kind": .string(oneOf: ["new"]), "size": .string(default: "s"), "count": .integer(required: true),
            ])
        ])
        try await second.run {
            let things = try second.collection("things", of: Thing.self)
            let read = try #require(try await things.get("a"))
            #expect(try await failure { try await things.put(read, ifVersion: version) }.code == .versionMismatch)
            #expect(try await things.put(read) == read)
            #expect(
                try await failure { try await things.put(Thing(id: "a", kind: "older")) }.faults.map(\.field) == [
                    "kind"
                ])
            var batch = Node.Batch()
            try batch.put(read, in: things)
            try await second.write(batch)
            try batch.put(Thing(id: "b", kind: "old"), in: things)
            let error = try await failure { try await second.write(batch) }
            #expect(error.code == .invalid && error.batchIndex == 1 && error.faults.map(\.field) == ["kind", "count"])
        }
        let third = try nodes.alone(old)
        #expect(try await third.run { try await third.collection("things", of: OldThing.self).get("a") } == original)
    }

    @Test("A sorted list and a snapshot have each record once, although writes move records between their parts")
    func movingRecords() async throws {
        try await TestNodes().withItems { items, node in
            for start in [0, 600] {
                var batch = Node.Batch()
                for number in start..<start + 600 { try batch.put(Item(id: "\(number)", price: number + 1), in: items) }
                try await node.write(batch)
            }
            var list = items.records(sortedBy: [.ascending("price")]).makeAsyncIterator()
            var changes = items.changes(where: [.greaterOrEqual("price", 0)], withSnapshot: true).makeAsyncIterator()
            let first = try await changes.next()
            #expect(first == .reset)
            var (listed, shown) = ([try await list.next()], [try await changes.next()])
            try await items.update("0", set: ["price": 5_000])
            try await items.update("1199", set: ["price": 0])
            while let item = try await list.next() { listed.append(item) }
            while let change = try await changes.next(), change != .ready { shown.append(change) }
            let all = (0..<1_200).map { Item(id: "\($0)", price: $0 + 1) }
            let (isListed, isShown) = (listed == all, shown == all.map { .created($0) })
            #expect(isListed && isShown)
        }
    }
}
