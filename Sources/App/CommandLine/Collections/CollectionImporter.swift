internal import APIValues
internal import AutoClusterSyncNode
internal import Commands
internal import NIOCore
internal import NodeConfiguration
internal import NodeREST
internal import Operations
internal import Replication

/// Sends the records of a file to a node, up to a thousand in each request. Each record is judged here first, so that
/// requests can overlap, and none has a record from behind a fault.
struct CollectionImporter {
    private typealias Request = (answer: Task<JSONObject, any Error>, count: Int)

    private static let batchBytes = 384 << 10
    private static let maxRequestCount = 3

    private let client: NodeClient
    private let collection: String
    private let schema: Schema
    private let updates: Bool
    private var requests: [Request] = []
    private let progress = TerminalProgress()
    private var counts = (created: 0, updated: 0, skipped: 0, deleted: 0)

    init(_ client: NodeClient, into declaration: CollectionDeclaration, updates: Bool) {
        (self.client, collection, self.updates) = (client, declaration.name, updates)
        schema = RecordRules(declaration).replace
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
        var failure: (any Error)?
        do { try await send(&file) } catch { failure = error }
        while !requests.isEmpty {
            do { try await awaitOldest() } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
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

    private mutating func send(_ file: inout CollectionFile) async throws {
        var (batch, count, text) = (ByteBuffer(), 0, ByteBuffer())
        defer { begin(batch, count: count) }
        while let (record, source) = try file.next() {
            var faults = RequestFaults()
            schema.check(record, at: "", &faults)
            if let fault = faults.list.first {
                let field = fault.location.isEmpty ? nil : String(fault.location.dropFirst())
                throw RecordFault(source, field: field, fault.message)
            }
            text.clear()
            text.writeJSON(record)
            if batch.readableBytes + text.readableBytes > Self.batchBytes || count == RecordImport.maximumCount {
                begin(batch, count: count)
                (batch, count) = (ByteBuffer(), 0)
                if requests.count == Self.maxRequestCount { try await awaitOldest() }
            }
            batch.writeStaticString(count == 0 ? #"{"records":["# : ",")
            batch.writeImmutableBuffer(text)
            count += 1
        }
    }

    private mutating func begin(_ batch: ByteBuffer, count: Int) {
        guard count > 0 else { return }
        var text = batch
        text.writeString(#"],"update":\#(updates)}"#)
        let answer = Task { [client, collection, text] in
            try await client.call(.importRecords(into: collection), text: text)
        }
        requests.append((answer, count))
    }

    private mutating func awaitOldest() async throws {
        let request = requests.removeFirst()
        note(try await request.answer.value, sent: request.count)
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
