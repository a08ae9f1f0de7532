internal import APIValues
internal import Commands
internal import NIOCore
internal import NodeREST
internal import Operations

/// Sends the todos of a file to a node, some hundred in each request.
struct Importer {
    private let client: NodeClient
    private let progress = TerminalProgress()
    /// A request is sent when it has this many bytes: half of what a node accepts by default.
    private var batchBytes = HTTPLimits().maximumBodyBytes / 2
    private(set) var createdCount = 0
    private(set) var skippedCount = 0

    init(_ client: NodeClient) { self.client = client }

    var summary: String { "Created \(createdCount.counted("todo")), skipped \(skippedCount) that existed" }

    /// Stops at the first fault, after it has sent the todos before.
    mutating func run(_ file: inout TodoFile) async throws {
        defer { progress.clear() }
        var (batch, written) = ([JSONValue](), ByteBuffer())
        while true {
            let next = Result { try file.next() }
            guard case .success(let todo?) = next else {
                try await send(batch[...])
                _ = try next.get()
                return
            }
            batch.append(todo)
            written.writeJSON(todo)
            guard written.readableBytes >= batchBytes else { continue }
            try await send(batch[...])
            batch = []
            written.clear()
        }
    }

    private mutating func send(_ todos: ArraySlice<JSONValue>) async throws {
        do {
            let answer = try await client.call(.importTodos, ["todos": .array(Array(todos))])
            guard let created = answer.integer("created").map(Int.init(clamping:)), (0...todos.count).contains(created)
            else { throw CommandFailure("the node's answer does not tell how many todos it has created") }
            createdCount += created
            skippedCount += todos.count - created
            progress.replace(with: summary)
        } catch let refusal as NodeClient.Refusal where refusal.status == 413 && todos.count > 1 {
            // The node's limit for a body is below the default.
            batchBytes = max(512, batchBytes / 2)
            try await send(todos.prefix(todos.count / 2))
            try await send(todos.dropFirst(todos.count / 2))
        }
    }
}
