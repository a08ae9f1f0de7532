internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import NIOCore

/// Sends the todos of a file to a node, thousands in each request. It reads the next ones while the node writes. Requests
/// do not overlap, since the first todo with a key wins.
struct Importer {
    /// What the requests so far have shown.
    private struct Tally: Sendable {
        var createdCount: Int = 0
        var skippedCount: Int = 0
        var size: ImportRequestSize = ImportRequestSize()
    }

    private let client: NodeClient
    private let progress = TerminalProgress()
    private var tally: Tally = Tally()
    private var request: Task<(Tally, (any Error)?), Never>?

    init(_ client: NodeClient) { self.client = client }

    var createdCount: Int { tally.createdCount }
    var skippedCount: Int { tally.skippedCount }
    var summary: String { "Created \(createdCount.counted("todo")), skipped \(skippedCount) that existed" }

    /// Stops at the first fault, after it has sent the todos before.
    mutating func run(_ file: inout TodoFile) async throws {
        defer { progress.clear() }
        var batch: ImportBatch = ImportBatch()
        while true {
            let next = Result { try file.next() }
            guard case .success(let todo?) = next else {
                try await send(batch)
                try await finishRequest()
                _ = try next.get()
                return
            }
            batch.append(todo)
            guard batch.byteCount >= tally.size.bytes || batch.indices.count >= tally.size.todoCount else {
                continue
            }
            try await send(batch)
            batch = ImportBatch()
        }
    }

    private mutating func send(_ batch: ImportBatch) async throws {
        try await finishRequest()
        request = Task { [client, tally] in
            var tally: Tally = tally
            do { try await Self.send(batch.indices, of: batch, client, &tally) } catch { return (tally, error) }
            return (tally, nil)
        }
    }

    private mutating func finishRequest() async throws {
        guard let (new, failure) = await request.take()?.value else { return }
        tally = new
        if let failure { throw failure }
        progress.replace(with: summary)
    }

    private static func send(_ range: Range<Int>, of batch: ImportBatch, _ client: NodeClient, _ tally: inout Tally)
        async throws
    {
        let (body, start): (ByteBuffer, ContinuousClock.Instant) = (batch.body(range, as: "todos"), .now)
        func sendHalves() async throws {
            try await send(range.prefix(range.count / 2), of: batch, client, &tally)
            try await send(range.dropFirst(range.count / 2), of: batch, client, &tally)
        }
        // The batch was read before the last answer.
        if range.count > 1, body.readableBytes / 2 > tally.size.bytes || range.count > tally.size.todoCount {
            return try await sendHalves()
        }
        do {
            let answer = try await client.call(.importTodos, text: body)
            guard let created = answer.integer("created").map(Int.init(clamping:)), (0...range.count).contains(created)
            else { throw CommandFailure("the node's answer does not tell how many todos it has created") }
            tally.createdCount += created
            tally.skippedCount += range.count - created
            tally.size.noteAnswer(toBytes: body.readableBytes, after: .now - start, advice: answer.integer("max_bytes"))
        } catch let refusal as NodeClient.Refusal where refusal.status == 413 && range.count > 1 {
            tally.size.noteRefusal(ofBytes: body.readableBytes)
            try await sendHalves()
        }
    }
}
