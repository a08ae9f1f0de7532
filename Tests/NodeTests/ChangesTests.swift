import AutoClusterSyncNode
import Testing

@Suite("Sequences of changes", .timeLimit(.minutes(5)))
struct ChangesTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("Changes count from the call, and pass the conditions")
    func transitions() async throws {
        try await nodes.withItems { items, _ in
            try await items.put(Item(id: "before", price: 1))
            let changes = items.changes(where: [.less("price", 10)])
            for price in [20, 5, 6, 30, 7] { try await items.put(Item(id: "a", price: price)) }
            try await items.delete("a")
            try await items.put(Item(id: "b", price: 1), expires: .after(.milliseconds(500)))
            var seen: [RecordCollection<Item>.Change] = []
            for try await change in changes.prefix(7) { seen.append(change) }
            let (a, b) = ({ Item(id: "a", price: $0) }, Item(id: "b", price: 1))
            #expect(
                seen == [
                    .created(a(5)), .updated(a(6)), .left(a(30)), .created(a(7)), .deleted(a(7)), .created(b),
                    .deleted(b),
                ])
        }
    }

    @Test("A reader that falls behind gets a snapshot in place of what it has missed")
    func overflow() async throws {
        try await nodes.withItems { items, node in
            var changes = items.changes().makeAsyncIterator()
            for round in 0..<15 {
                var batch = Node.Batch()
                for number in 0..<1_000 { try batch.put(Item(id: "\(number)", price: round), in: items) }
                try await node.write(batch)
            }
            #expect(try await changes.next() == .reset)
            var copy: [Item] = []
            while case .created(let item)? = try await changes.next() { copy.append(item) }
            #expect(try await copy == items.records().collect() && copy.count == 1_000)
            try await items.put(Item(id: "last"))
            #expect(try await changes.next() == .created(Item(id: "last")))
        }
    }

    @Test("A snapshot waits for the start, and the sequence ends with the node")
    func wholeLife() async throws {
        try await nodes.withItems { items, _ in try await items.put(Item(id: "a")) }
        let node = try nodes.alone(Item.collections)
        let items = try node.collection("items", of: Item.self)
        let (seen, report) = AsyncStream<RecordCollection<Item>.Change>.makeStream()
        let reader = Task { for try await change in items.changes(withSnapshot: true) { report.yield(change) } }
        try await node.run {
            let first = await seen.prefix(3).reduce(into: []) { $0.append($1) }
            #expect(first == [.reset, .created(Item(id: "a")), .ready])
        }
        try await reader.value
        for withSnapshot in [false, true] {
            var late = items.changes(withSnapshot: withSnapshot).makeAsyncIterator()
            #expect(try await late.next() == nil)
        }
    }

    @Test("A cancellation ends the sequence, and a wrong condition is its error")
    func ends() async throws {
        try await nodes.withItems { items, _ in
            let reader = Task { try await items.changes().reduce(0) { count, _ in count + 1 } }
            reader.cancel()
            #expect(try await reader.value == 0)
            let error = try await failure { for try await _ in items.changes(where: [.equal("prize", 1)]) {} }
            #expect(error.faults.map(\.field) == ["prize"])
        }
    }
}
