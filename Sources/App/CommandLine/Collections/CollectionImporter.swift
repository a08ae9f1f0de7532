internal import Commands
internal import NIOCore
internal import Operations
internal import Replication

/// Sends the records of a file to a node, up to a thousand in each request.
struct CollectionImporter {
    private typealias Pending = (json: JSONValue, source: Record)

    private static let batchBytes = 256 << 10

    private let client: NodeClient
    private let collection: String
    private let updates: Bool
    private let progress = TerminalProgress()
    private var counts = (created: 0, updated: 0, skipped: 0, deleted: 0)

    init(_ client: NodeClient, collection: String, updates: Bool) {
        (self.client, self.collection, self.updates) = (client, collection, updates)
    }

    var summary: String {
        let changes = updates ? ", updated \(counts.updated), deleted \(counts.deleted)" : ""
        return
            "Created \(counts.created.counted("record"))\(changes), skipped \(counts.skipped) that \(updates ? "were equal" : "existed")"
    }

    var json: JSONValue {
        [
            "created": .integer(counts.created), "updated": .integer(counts.updated),
            "deleted": .integer(counts.deleted),
            "skipped": .integer(counts.skipped),
        ]
    }

    /// Stops at the first fault, after it has sent the records before.
    mutating func run(_ file: inout CollectionFile) async throws {
        defer { progress.clear() }
        var (batch, written) = ([Pending](), ByteBuffer())
        while true {
            let next = Result { try file.next() }
            guard case .success(let record?) = next else {
                try await send(batch[...])
                _ = try next.get()
                return
            }
            batch.append(record)
            written.writeJSON(record.json)
            guard written.readableBytes >= Self.batchBytes || batch.count == RecordImport.maximumCount else { continue }
            try await send(batch[...])
            batch = []
            written.clear()
        }
    }

    /// Deletes the records whose ids are not among these.
    mutating func deleteAll(but ids: Set<ByteString>) async throws {
        defer { progress.clear() }
        try await client.eachPage(of: collection, query: "fields=id") { records in
            let gone = records.compactMap { $0.string("id") }.filter { !ids.contains(ByteString($0)) }
            guard !gone.isEmpty else { return }
            note(
                try await client.call(.importRecords(into: collection), ["delete": .array(gone.map { .string($0) })]),
                sent: 0)
        }
    }

    private mutating func send(_ records: ArraySlice<Pending>) async throws {
        guard !records.isEmpty else { return }
        do {
            let body: JSONValue = ["records": .array(records.map(\.json)), "update": .boolean(updates)]
            note(try await client.call(.importRecords(into: collection), body), sent: records.count)
        } catch let refusal as NodeClient.Refusal {
            guard let location = refusal.fault?.string("location"),
                let place = location.wholeMatch(of: /body\.records\[(\d+)\]\.?(.*)/),
                let index = Int(place.1), index < records.count
            else { throw refusal }
            try await send(records.prefix(index))
            let field = place.2.isEmpty ? nil : String(place.2)
            throw RecordFault(
                records[records.startIndex + index].source, field: field, refusal.fault?.string("message") ?? "")
        }
    }

    private mutating func note(_ answer: JSONObject, sent: Int) {
        func count(_ name: String) -> Int { Int(clamping: answer.integer(name) ?? 0) }
        counts.created += count("created")
        counts.updated += count("updated")
        counts.deleted += count("deleted")
        counts.skipped += sent - count("created") - count("updated")
        progress.replace(with: summary)
    }
}
