internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSReplication
internal import AutoClusterSyncNode
internal import NIOCore

/// Sends the records of a file to a node, up to a thousand in each request. Each record is judged here first, so that
/// requests can overlap, and none has a record from behind a fault of the file.
struct CollectionImporter {
    /// The records of one request, and where the file has them; or the ids to delete, which have no place in it.
    private struct Batch: Sendable {
        var isDelete: Bool = false
        var rows: ImportBatch = ImportBatch()
        var sources: [Record] = []
    }

    /// What has become of a batch.
    private struct Outcome: Sendable {
        var answers: [(answer: JSONObject, count: Int)] = []
        /// The least size that was refused.
        var refusedBytes: Int = .max
        var failure: (any Error)?
    }

    private static let maxRequestCount = 3

    private let client: NodeClient
    private let collection: String
    private let schema: Schema
    private let updates: Bool
    private var batchBytes: Int = 384 << 10
    private var requests: [Task<Outcome, Never>] = []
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
        try await client.eachPageOfIDs(of: collection) { stored in
            var batch: Batch = Batch(isDelete: true)
            for id in stored where !ids.contains(ByteString(id)) {
                batch.rows.append(.string(id))
            }
            begin(batch)
            if !requests.isEmpty { try await awaitOldest() }
        }
    }

    private mutating func send(_ file: inout CollectionFile) async throws {
        var (batch, text): (Batch, ByteBuffer) = (Batch(), ByteBuffer())
        defer { begin(batch) }
        while let (record, source, isRestored) = try file.next() {
            var faults = RequestFaults()
            if !isRestored { schema.check(record, at: "", &faults) }
            if let fault = faults.list.first {
                let field = fault.location.isEmpty ? nil : String(fault.location.dropFirst())
                throw RecordFault(source, field: field, fault.message)
            }
            text.clear()
            text.writeJSON(record)
            if batch.rows.byteCount + text.readableBytes > batchBytes
                || batch.sources.count == RecordImport.maximumCount
            {
                begin(batch)
                batch = Batch()
                if requests.count == Self.maxRequestCount { try await awaitOldest() }
            }
            batch.rows.append(encoded: text)
            batch.sources.append(Record(fields: [], line: source.line, number: source.number))
        }
    }

    private mutating func begin(_ batch: Batch) {
        guard !batch.rows.indices.isEmpty else { return }
        let request: Task<Outcome, Never> = Task { [client, collection, updates] in
            var outcome: Outcome = Outcome()
            var ranges: [Range<Int>] = [batch.rows.indices]
            while outcome.failure == nil, let range = ranges.popLast() {
                let name: String = batch.isDelete ? "delete" : "records"
                let body: ByteBuffer = batch.rows.body(range, as: name, rest: #","update":\#(updates)"#)
                do {
                    let answer: JSONObject = try await client.call(.importRecords(into: collection), text: body)
                    outcome.answers.append((answer, batch.isDelete ? 0 : range.count))
                } catch let refusal as NodeClient.Refusal where refusal.status == 413 {
                    // The limit of a proxy is lower than that of the node.
                    outcome.refusedBytes = min(outcome.refusedBytes, body.readableBytes)
                    ranges += [range.dropFirst(range.count / 2), range.prefix(range.count / 2)]
                    guard range.count == 1 else { continue }
                    let cause: String =
                        "this record alone needs a request of \(body.readableBytes) bytes, and \(refusal)"
                    outcome.failure = batch.isDelete ? refusal : RecordFault(batch.sources[range.lowerBound], cause)
                } catch { outcome.failure = error }
            }
            return outcome
        }
        requests.append(request)
    }

    private mutating func awaitOldest() async throws {
        let outcome: Outcome = await requests.removeFirst().value
        batchBytes = min(batchBytes, outcome.refusedBytes / 2)
        for (answer, count) in outcome.answers { note(answer, sent: count) }
        if let failure = outcome.failure { throw failure }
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
