internal import ACSReplicatedData
internal import ACSRuntime
package import ACSStore
internal import Glibc
internal import Transport

/// Todos that are computed from their numbers. Keys have 32 hexadecimal digits and are in random order. Texts have 14
/// to 96 bytes. Each todo is created 37 ms after the previous one. All registers of a row have the same stamp.
package enum SampleRows {
    /// The node that wrote all rows.
    private static let origin = NodeID(0x5a17_0000_0000_0001)
    private static let firstMilliseconds: Int64 = 1_750_000_000_000
    private static let batch: Int = 8_000
    private static let filler =
        "buy milk, call the plumber, write to grandmother, water the plants, pay the rent, then rest."

    /// The `extern_id` of a todo or the id of a record, the same in every run.
    package static func key(_ number: Int) -> String {
        var generator = SeededGenerator(seed: UInt64(number))
        return (0..<2).map { _ in
            let digits = String(generator.next(), radix: 16)
            return String(repeating: "0", count: 16 - digits.utf8.count) + digits
        }.joined()
    }

    static func row(_ number: Int) -> Row {
        let milliseconds = firstMilliseconds + Int64(number) * 37
        return .created(
            key: ByteString(key(number)), text: ByteString(text(number)), atMilliseconds: milliseconds,
            stamp: Stamp(time: HybridTime(milliseconds: milliseconds), origin: origin))
    }

    /// The time of creation, as the API writes it.
    static func time(_ number: Int) -> String { Timestamp.format(row(number).presence.stamp.time.milliseconds) }

    /// The same todo as a record of a collection, with the fields `todo` and `completed`.
    static func record(_ number: Int, in collection: String) -> UserRecord {
        let presence = row(number).presence
        let values: [(String, FieldValue.Content)] = [("completed", .boolean(false)), ("todo", .string(text(number)))]
        return UserRecord(
            key: RowKey(.record, ByteString("\(collection)/\(key(number))")), presence: presence,
            fields: values.map { .init(name: ArraySlice($0.utf8), value: FieldValue($1), stamp: presence.stamp) })
    }

    /// Makes a database without rows. The store's connections are closed when this returns.
    package static func makeTables(at path: String) throws { try SteppedStore(StoreConfiguration(path: path)).close() }

    /// Makes a database through a store, and returns its path. With a layout it has records, and otherwise todos. They lie
    /// in the order of their keys, as after a first sync.
    package static func makeFile(_ name: String, count: Int, layout: CollectionLayout? = nil, in directory: String)
        async throws
        -> String
    {
        let path = "\(directory)/\(name)"
        let numbers = inKeyOrder(count)
        let store = try await Blocking.run {
            var configuration = StoreConfiguration(path: path)
            // Making the rows is not measured, so it need not be durable.
            configuration.synchronous = .normal
            configuration.collections = layout.map { [$0] } ?? []
            return try Store.open(configuration)
        }
        for start in stride(from: 0, to: numbers.count, by: batch) {
            try Task.checkCancellation()
            let rows = numbers[start..<min(start + batch, numbers.count)].map { number in
                layout.map { EncodedRow(record(number, in: $0.name)) } ?? EncodedRow(row(number))
            }
            _ = try await store.merge(rows, mode: .bulkLoad)
        }
        try await store.endBulkLoad()
        await store.close()
        return path
    }

    /// Like `makeFile`, but the rows do not lie in the order of their keys, as on a node that clients have filled.
    package static func makeRealFile(_ name: String, count: Int, layout: CollectionLayout? = nil, in directory: String)
        async throws
        -> String
    {
        let sorted: String = try await makeFile("sorted-" + name, count: count, layout: layout, in: directory)
        defer { unlink(sorted) }
        let path: String = "\(directory)/\(name)"
        let store: Store = try await Blocking.run {
            let orders: [String: String] = [
                "todos": "created_at", "stamps": "presence_time", "acs_records": "checksum",
            ]
            try DatabaseCopy.make(path, from: sorted, orders: orders)
            var configuration: StoreConfiguration = StoreConfiguration(path: path)
            configuration.collections = layout.map { [$0] } ?? []
            return try Store.open(configuration)
        }
        // The end saves the tree.
        await store.close()
        return path
    }

    /// The numbers below `count`, sorted by their keys.
    static func inKeyOrder(_ count: Int) -> [Int] {
        // The first word of the key decides. Should two be equal, their order does not matter here.
        (0..<count).map { number in
            var generator = SeededGenerator(seed: UInt64(number))
            return (generator.next(), number)
        }.sorted { $0 < $1 }.map(\.1)
    }

    static func text(_ number: Int) -> String {
        var generator = SeededGenerator(seed: UInt64(number))
        // Works on bytes: handling characters would cost more than the rest of a row.
        let words = Substring(filler.utf8.prefix(11 + Int(generator.next() % 80)))
        return "\(number % 10_000): " + words
    }
}
