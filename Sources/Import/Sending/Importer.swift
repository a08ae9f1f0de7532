package import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import NIOCore

/// Sends todos or records to a node, thousands in each request. It reads the next ones while the node writes. The caller has
/// judged each row but the partial ones, and their request ends before the next begins. So no row from behind a fault of
/// the file is written.
package final class Importer {
    /// What the requests so far have shown.
    struct Tally: Sendable {
        var created: Int = 0
        var updated: Int = 0
        var deleted: Int = 0
        var skipped: Int = 0
        var notAsked: NotAsked = NotAsked()
        fileprivate var size: ImportRequestSize
        /// In a dry run: for each of `changes`, the first ids.
        fileprivate var ids: [[String]] = [[], [], []]
        fileprivate var hasAnswer: Bool = false
        /// In a dry run. The counts above end at the first of them, as an import would.
        fileprivate var faulty = FaultyRows()
    }

    /// Where the rows go.
    private struct Target: Sendable {
        let client: any ImportDestination
        /// `nil`: the todos.
        let collection: String?
        let updates: Bool
        let replaces: Bool
        let isDryRun: Bool
        let isForced: Bool
        let tally: LockedBox<Tally>
        /// The node logs the requests of one run in one line.
        let run: String = String(UInt64.random(in: 0...UInt64.max), radix: 16)

        /// `name`: `nil` for todos or records.
        func body(_ range: Range<Int>, of batch: ImportBatch, as name: String? = nil, updates: Bool) -> ByteBuffer {
            let rest: String =
                (collection == nil ? "" : #","update":\#(updates)"#) + (isDryRun ? #","dry_run":true"# : "")
            let force: String = isForced ? #","force":true"# : ""
            return batch.body(range, as: name ?? (collection == nil ? "todos" : "records"), rest: rest + force)
        }

        func call(_ body: ByteBuffer, isLast: Bool = false) async throws -> JSONObject {
            let answer: JSONObject = try await client.call(
                collection.map(Operation.importRecords) ?? .importTodos, text: body,
                headers: [(Operation.Parameter.importRun.name, isLast ? run + " last" : run)]
                    + (replaces ? [(Operation.Parameter.importMode.name, "replace")] : []))
            tally.update { tally in
                tally.hasAnswer = true
                tally.notAsked.note(answer)
            }
            return answer
        }
    }

    /// As the node's answers name them.
    private static let changes: [String] = ["created", "updated", "deleted"]

    private let target: Target
    private let progress: TerminalProgress = TerminalProgress()
    private var requests: [Task<Void, any Error>] = []
    private var awaitsVerdict: Bool = false

    /// `collection`: `nil` for the todos. `isForced`: sets counters although a member is missing.
    package init(
        _ client: any ImportDestination, into collection: String?, updates: Bool, replaces: Bool = false,
        isDryRun: Bool, isForced: Bool = false
    ) {
        let tally: Tally = Tally(size: ImportRequestSize(forRecords: collection != nil))
        target = Target(
            client: client, collection: collection, updates: updates, replaces: replaces, isDryRun: isDryRun,
            isForced: isForced,
            tally: LockedBox(tally))
    }

    var tally: Tally { target.tally.value }

    /// The replicas that the node could not ask for their increments.
    package var notAsked: NotAsked { tally.notAsked }

    /// Whether no row has been created or skipped so far.
    package var isEmpty: Bool { tally.created + tally.skipped == 0 }

    /// Whether a record has been deleted so far, or would be.
    package var hasDeleted: Bool { tally.deleted > 0 }

    var isDryRun: Bool { target.isDryRun }
    var destination: any ImportDestination { target.client }

    /// The counts so far, for people.
    package var summary: String {
        let (tally, noun): (Tally, String) = (tally, target.collection == nil ? "todo" : "record")
        guard !target.isDryRun else {
            let changes: String = target.updates ? ", update \(tally.updated), delete \(tally.deleted)" : ""
            return
                "Would create \(tally.created.counted(noun))\(changes), skip \(tally.skipped) that \(target.updates ? "are equal" : "exist")"
        }
        let changes: String = target.updates ? ", updated \(tally.updated), deleted \(tally.deleted)" : ""
        return
            "Created \(tally.created.counted(noun))\(changes), skipped \(tally.skipped) that \(target.updates ? "were equal" : "existed")"
    }

    /// The same for an import that has stopped.
    package var failureSummary: String { "The import \(target.isDryRun ? "would be" : "is") incomplete. \(summary)." }

    /// In a dry run: a line with the first ids for each kind of change.
    package var examples: [String] {
        let tally: Tally = tally
        return zip(["create", "update", "delete"], zip(tally.ids, [tally.created, tally.updated, tally.deleted]))
            .compactMap { verb, change in
                let (ids, count): ([String], Int) = change
                return ids.isEmpty
                    ? nil : "  \(verb) \(RecordFault.quoteEach(ids))" + (count > ids.count ? ", …" : "")
            }
    }

    /// The members of the result for programs.
    package var json: [(String, JSONValue)] {
        let (tally, isTodos): (Tally, Bool) = (tally, target.collection == nil)
        let members: [(String, JSONValue?)] = [
            ("created", .integer(tally.created)), ("updated", isTodos ? nil : .integer(tally.updated)),
            ("deleted", isTodos ? nil : .integer(tally.deleted)), ("skipped", .integer(tally.skipped)),
            ("dry_run", target.isDryRun ? .boolean(true) : nil),
        ]
        return members.compactMap { name, value in value.map { (name, $0) } }
    }

    /// Counts a row that the caller has kept back.
    func countSkipped() { target.tally.update { $0.skipped += $0.faulty.count == 0 ? 1 : 0 } }

    /// Lets the node log the import. After a failure of the node or the network, it does so by itself a little later.
    package func finish(after error: (any Error)? = nil) async {
        guard !target.isDryRun, tally.hasAnswer, error == nil || error is RecordFault else { return }
        _ = try? await target.call(target.body(0..<0, of: ImportBatch(), updates: false), isLast: true)
    }

    /// Stops at the first fault, after it has sent the rows before. A dry run reads on, and throws all faults at the end.
    /// `deletes`: the rows are the ids of records to delete.
    func run(deletes: Bool = false, _ next: () throws -> (json: JSONValue, source: Record)?) async throws {
        defer { progress.clear() }
        var end: (any Error)?
        do { try await sendRows(deletes: deletes, next) } catch { end = error }
        if let error = tally.faulty.error(endingIn: end) { throw error }
    }

    private func sendRows(deletes: Bool, _ next: () throws -> (json: JSONValue, source: Record)?) async throws {
        var (batch, size): (ImportBatch, ImportRequestSize) = (ImportBatch(), tally.size)
        var fault: (any Error)?
        while true {
            let read: (json: JSONValue, source: Record)?
            do { read = try next() } catch let own as RecordFault where target.isDryRun && own.place != nil {
                // The rows before the first fault still count.
                if tally.faulty.count == 0 {
                    if !batch.indices.isEmpty { try await begin(batch.indices, of: batch, deletes: deletes) }
                    try await finishRequests(leaving: 0)
                    batch = ImportBatch()
                }
                target.tally.update { $0.faulty.add(own) }
                continue
            } catch {
                fault = error
                break
            }
            guard let (row, source) = read else { break }
            if case .array(let parts) = row {
                try await finishRequests(leaving: 0)
                try await send(parts: parts, from: source)
                continue
            }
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
        try await finishRequests(leaving: target.collection == nil || target.isDryRun || awaitsVerdict ? 0 : 1)
        awaitsVerdict = batch.places[range].contains(where: \.isPartial)
        requests.append(Task { [target] in try await Importer.send(range, of: batch, to: target, deletes: deletes) })
    }

    /// A record that exceeds a request. The first part creates it, and the others add to it.
    private func send(parts: [JSONValue], from source: Record) async throws {
        var (isCreated, isUpdated): (Bool, Bool) = (false, false)
        for (index, part) in parts.enumerated() where index == 0 || isCreated || target.updates {
            var batch: ImportBatch = ImportBatch()
            batch.append(part, from: source)
            let answer: JSONObject = try await target.call(
                target.body(batch.indices, of: batch, updates: index > 0 || target.updates))
            (isCreated, isUpdated) = (
                isCreated || answer.integer("created") == 1, isUpdated || answer.integer("updated") == 1
            )
        }
        target.tally.update { tally in
            guard tally.faulty.count == 0 else { return }
            tally.created += isCreated ? 1 : 0
            tally.updated += !isCreated && isUpdated ? 1 : 0
            tally.skipped += isCreated || isUpdated ? 0 : 1
        }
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
        let body: ByteBuffer = target.body(range, of: batch, as: deletes ? "delete" : nil, updates: target.updates)
        let start: ContinuousClock.Instant = .now
        let answer: JSONObject
        do { answer = try await target.call(body) } catch let refusal as NodeRefusal {
            let listed: [(index: Int, fault: RecordFault?)] = batch.faults(in: range, listedBy: refusal)
            if target.isDryRun, let first = listed.first {
                if target.tally.value.faulty.count == 0, first.index > range.lowerBound {
                    try await send(range.lowerBound..<first.index, of: batch, to: target, deletes: deletes)
                }
                target.tally.update { tally in
                    for row in listed { tally.faulty.add(row.fault) }
                }
                return
            }
            if let (index, fault) = batch.fault(in: range, namedBy: refusal) {
                let before: Range<Int> = range.lowerBound..<index
                if !before.isEmpty { try await send(before, of: batch, to: target, deletes: deletes) }
                throw fault
            }
            // A row at odds with a stored key keeps its whole request out.
            if let fault = listed.first?.fault { throw fault }
            // A proxy may have a lower limit than the node.
            guard refusal.status == 413, range.count > 1 || !deletes && target.collection != nil else { throw refusal }
            target.tally.update { $0.size.noteRefusal(ofBytes: body.readableBytes) }
            guard range.count == 1 else { return try await sendHalves() }
            throw RecordFault(
                batch.places[range.lowerBound],
                "this record alone needs a request of \(body.readableBytes) bytes, and \(refusal)")
        }
        let counts: [Int] = changes.map { Int(clamping: answer.integer($0) ?? 0) }
        guard answer.integer("created") != nil, counts.allSatisfy((0...range.count).contains) else {
            throw CommandFailure("the node's answer does not tell how many rows it has written")
        }
        target.tally.update { tally in
            tally.size.noteAnswer(toBytes: body.readableBytes, after: .now - start, advice: answer.integer("max_bytes"))
            guard tally.faulty.count == 0 else { return }
            tally.created += counts[0]
            tally.updated += counts[1]
            tally.deleted += counts[2]
            tally.skipped += deletes ? 0 : range.count - counts[0] - counts[1]
            tally.ids = zip(tally.ids, changes).map { Array(($0 + answer.strings($1 + "_ids")).prefix(10)) }
        }
    }
}
