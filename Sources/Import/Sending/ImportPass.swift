internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSRuntime
internal import NIOCore

/// Sends the rows of an import to a node once, as a dry run or to be written, thousands in each request. The caller prepares
/// the next batch while the node works.
final class ImportPass {
    private struct State: Sendable {
        var tally: ImportTally
        var size: ImportRequestSize
        /// In a dry run.
        var faulty = FaultyRows()
        var hasAnswer: Bool = false
    }

    /// The part of a pass that its requests share.
    private struct Sender: Sendable {
        let target: ImportTarget
        let isDryRun: Bool
        let state: LockedBox<State>

        /// The node has judged the whole import before its first write.
        var rest: String { isDryRun ? #","dry_run":true"# : #","force":true"# }
    }

    private let sender: Sender
    private let progress = TerminalProgress()
    private var requests: [Task<Void, any Error>] = []

    init(to target: ImportTarget, isDryRun: Bool) {
        let state = State(
            tally: ImportTally(target, isDryRun: isDryRun),
            size: ImportRequestSize(forRecords: target.collection != nil))
        sender = Sender(target: target, isDryRun: isDryRun, state: LockedBox(state))
    }

    var tally: ImportTally { sender.state.value.tally }
    /// That of the next batch.
    var size: ImportRequestSize { sender.state.value.size }
    var faulty: FaultyRows { sender.state.value.faulty }

    /// Adds a fault that the caller has found itself.
    func add(_ fault: RecordFault) { sender.state.update { $0.faulty.add(fault) } }

    /// Starts the request for the first rows of a batch. The rows of an import differ, so two writes may overlap.
    func begin(first count: Int, of batch: ImportBatch) async throws {
        // Todos get their numbers in the order of the file.
        try await finishRequests(leaving: sender.target.collection == nil || sender.isDryRun ? 0 : 1)
        progress.replace(with: (sender.isDryRun ? "Checking. " : "") + tally.summary)
        requests.append(Task { [sender] in try await ImportPass.send(0..<count, of: batch, by: sender) })
    }

    /// Waits for all requests.
    func finish() async throws {
        defer { progress.clear() }
        try await finishRequests(leaving: 0)
    }

    /// Lets the node log the import. After a failure of the node or the network, it does so by itself a little later.
    func endRun() async {
        guard sender.state.value.hasAnswer else { return }
        _ = try? await sender.target.call(sender.target.body(0..<0, of: ImportBatch(), rest: sender.rest), isLast: true)
    }

    /// After a failure it waits for all requests, so that the tally is complete.
    private func finishRequests(leaving count: Int) async throws {
        var failure: (any Error)?
        while requests.count > (failure == nil ? count : 0) {
            do { try await requests.removeFirst().value } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    /// A record that exceeds a request. The first part creates it, and the others add to it.
    private static func send(partsIn batch: ImportBatch, by sender: Sender) async throws {
        var isCreated: Bool = false
        var isUpdated: Bool = false
        for index in batch.indices where index == 0 || isCreated || sender.target.updates {
            let updates: Bool = index > 0 || sender.target.updates
            let body: ByteBuffer = sender.target.body(index..<index + 1, of: batch, updates: updates, rest: sender.rest)
            guard let answer = try await call(body, with: index..<index + 1, of: batch, by: sender) else { return }
            isCreated = isCreated || answer.integer("created") == 1
            isUpdated = isUpdated || answer.integer("updated") == 1
        }
        let counts = JSONObject(isCreated ? [("created", .integer(1))] : isUpdated ? [("updated", .integer(1))] : [])
        sender.state.update { $0.tally.count(counts, rowCount: 1) }
    }

    private static func send(_ range: Range<Int>, of batch: ImportBatch, by sender: Sender) async throws {
        func sendHalves() async throws {
            try await send(range.prefix(range.count / 2), of: batch, by: sender)
            try await send(range.dropFirst(range.count / 2), of: batch, by: sender)
        }
        guard batch.kind != .parts else { return try await send(partsIn: batch, by: sender) }
        // The batch was made before the last answer.
        guard batch.fits(range, sender.state.value.size) else { return try await sendHalves() }
        let body: ByteBuffer = sender.target.body(range, of: batch, updates: sender.target.updates, rest: sender.rest)
        let start: ContinuousClock.Instant = .now
        do {
            guard let answer = try await call(body, with: range, of: batch, by: sender) else { return }
            sender.state.update { state in
                state.size.noteAnswer(
                    toBytes: body.readableBytes, after: .now - start, advice: answer.integer("max_bytes"))
                state.tally.count(answer, rowCount: batch.kind == .deletes ? 0 : range.count)
            }
        } catch let refusal as NodeRefusal where refusal.status == 413 {
            // A proxy may have a lower limit than the node.
            guard range.count > 1 || batch.kind == .rows && sender.target.collection != nil else { throw refusal }
            sender.state.update { $0.size.noteRefusal(ofBytes: body.readableBytes) }
            guard range.count == 1 else { return try await sendHalves() }
            throw RecordFault(
                batch.places[range.lowerBound],
                "this record alone needs a request of \(body.readableBytes) bytes, and \(refusal)")
        }
    }

    /// `nil`: a dry run has found faulty rows.
    private static func call(_ body: ByteBuffer, with range: Range<Int>, of batch: ImportBatch, by sender: Sender)
        async throws -> JSONObject?
    {
        do {
            let answer: JSONObject = try await sender.target.call(body)
            try ImportTally.check(answer, rowCount: range.count)
            sender.state.update { state in
                state.hasAnswer = true
                state.tally.note(answer, to: batch.kind)
            }
            return answer
        } catch let refusal as NodeRefusal {
            let listed: [RecordFault?] = batch.faults(in: range, listedBy: refusal)
            guard sender.isDryRun, !listed.isEmpty else {
                if let fault = listed.first?.flatMap({ $0 }) ?? batch.fault(in: range, namedBy: refusal) { throw fault }
                throw refusal
            }
            sender.state.update { state in
                for fault in listed { state.faulty.add(fault) }
            }
            return nil
        }
    }
}
