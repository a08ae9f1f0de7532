internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import NIOCore

/// Sends todos or records to a node, thousands in each request. It reads the next ones while the node writes. The caller has
/// judged each row, so no request has a row from behind a fault of the file.
final class Importer {
    /// What the requests so far have shown.
    struct Tally: Sendable {
        var created: Int = 0
        var updated: Int = 0
        var deleted: Int = 0
        var skipped: Int = 0
        fileprivate var size: ImportRequestSize
    }

    /// Where the rows go.
    private struct Target: Sendable {
        let client: NodeClient
        /// `nil`: the todos.
        let collection: String?
        let updates: Bool
        let tally: LockedBox<Tally>
    }

    private let target: Target
    private let progress: TerminalProgress = TerminalProgress()
    private var requests: [Task<Void, any Error>] = []

    init(_ client: NodeClient, into collection: String?, updates: Bool) {
        let tally: Tally = Tally(size: ImportRequestSize(forRecords: collection != nil))
        target = Target(client: client, collection: collection, updates: updates, tally: LockedBox(tally))
    }

    var tally: Tally { target.tally.value }

    var summary: String {
        let (tally, noun): (Tally, String) = (tally, target.collection == nil ? "todo" : "record")
        let changes: String = target.updates ? ", updated \(tally.updated), deleted \(tally.deleted)" : ""
        return
            "Created \(tally.created.counted(noun))\(changes), skipped \(tally.skipped) that \(target.updates ? "were equal" : "existed")"
    }

    var json: JSONValue {
        let (tally, isTodos): (Tally, Bool) = (tally, target.collection == nil)
        return .object(ifAny: [
            "created": .integer(tally.created), "updated": isTodos ? nil : .integer(tally.updated),
            "deleted": isTodos ? nil : .integer(tally.deleted), "skipped": .integer(tally.skipped),
        ])
    }

    /// Stops at the first fault, after it has sent the rows before. `deletes`: the rows are the ids of records to delete.
    func run(deletes: Bool = false, _ next: () throws -> (json: JSONValue, source: Record)?) async throws {
        defer { progress.clear() }
        var (batch, size): (ImportBatch, ImportRequestSize) = (ImportBatch(), tally.size)
        var fault: (any Error)?
        func read() -> (json: JSONValue, source: Record)? {
            do { return try next() } catch { fault = error }
            return nil
        }
        while let (row, source) = read() {
            batch.append(row, from: source)
            guard !batch.fits(batch.indices, size) else { continue }
            try await begin(batch.indices.dropLast(), of: batch, deletes: deletes)
            (batch, size) = (ImportBatch(), tally.size)
            batch.append(row, from: source)
        }
        // No other request would tell of a wrong URL or token for a file without todos.
        if !batch.indices.isEmpty || target.collection == nil {
            try await begin(batch.indices, of: batch, deletes: deletes)
        }
        try await finishRequests(leaving: 0)
        if let fault { throw fault }
    }

    /// The ids of a file's records differ, so two requests may overlap. Of todos with one key, the first has to win.
    private func begin(_ range: Range<Int>, of batch: ImportBatch, deletes: Bool) async throws {
        try await finishRequests(leaving: target.collection == nil ? 0 : 1)
        requests.append(Task { [target] in try await Importer.send(range, of: batch, to: target, deletes: deletes) })
    }

    /// After a failure it waits for all requests, so that the summary is complete.
    private func finishRequests(leaving count: Int) async throws {
        var failure: (any Error)?
        while requests.count > (failure == nil ? count : 0) {
            do { try await requests.removeFirst().value } catch { failure = failure ?? error }
            progress.replace(with: summary)
        }
        if let failure { throw failure }
    }

    private static func send(_ range: Range<Int>, of batch: ImportBatch, to target: Target, deletes: Bool) async throws
    {
        func sendHalves() async throws {
            try await send(range.prefix(range.count / 2), of: batch, to: target, deletes: deletes)
            try await send(range.dropFirst(range.count / 2), of: batch, to: target, deletes: deletes)
        }
        // The batch was read before the last answer.
        guard batch.fits(range, target.tally.value.size) else { return try await sendHalves() }
        let body: ByteBuffer =
            target.collection == nil
            ? batch.body(range, as: "todos", rest: "")
            : batch.body(range, as: deletes ? "delete" : "records", rest: #","update":\#(target.updates)"#)
        let (operation, start) = (target.collection.map(Operation.importRecords) ?? .importTodos, ContinuousClock.now)
        let answer: JSONObject
        do { answer = try await target.client.call(operation, text: body) } catch let refusal as NodeClient.Refusal {
            // The limit of a proxy, or of an older node behind a balancer, is lower.
            let isTooLarge: Bool =
                refusal.status == 413 || refusal.status == 422 && range.count > ImportRequestSize.oldRowCount
            guard isTooLarge, range.count > 1 || !deletes && target.collection != nil else { throw refusal }
            target.tally.update { $0.size.noteRefusal(ofBytes: body.readableBytes) }
            guard range.count == 1 else { return try await sendHalves() }
            throw RecordFault(
                batch.places[range.lowerBound],
                "this record alone needs a request of \(body.readableBytes) bytes, and \(refusal)")
        }
        let counts: [Int] = ["created", "updated", "deleted"].map { Int(clamping: answer.integer($0) ?? 0) }
        guard answer.integer("created") != nil, counts.allSatisfy((0...range.count).contains) else {
            throw CommandFailure("the node's answer does not tell how many rows it has written")
        }
        target.tally.update { tally in
            tally.created += counts[0]
            tally.updated += counts[1]
            tally.deleted += counts[2]
            tally.skipped += deletes ? 0 : range.count - counts[0] - counts[1]
            tally.size.noteAnswer(toBytes: body.readableBytes, after: .now - start, advice: answer.integer("max_bytes"))
        }
    }
}
