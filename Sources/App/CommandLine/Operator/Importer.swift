internal import Commands
internal import NIOCore
internal import Operations

/// Sends the lines of a file to a node, some hundred in each request.
struct Importer {
    private let client: NodeClient
    private let progress = TerminalProgress()
    /// A request is sent when it has this many bytes: half of what a node accepts by default.
    private var batchBytes = HTTPLimits().maximumBodyBytes / 2
    private(set) var createdCount = 0
    private(set) var skippedCount = 0

    init(_ client: NodeClient) { self.client = client }

    var summary: String { "Created \(createdCount) todos, skipped \(skippedCount) that existed" }

    /// Stops at the first wrong line, after it has sent the lines before.
    mutating func run(_ input: InputFile) async throws {
        defer { progress.clear() }
        var (batch, byteCount) = ([JSONValue](), 0)
        while true {
            let next = Result { try Self.nextTodo(input) }
            guard case .success(let line?) = next else {
                try await send(batch[...])
                _ = try next.get()
                return
            }
            batch.append(line.todo)
            byteCount += line.byteCount
            guard byteCount >= batchBytes else { continue }
            try await send(batch[...])
            (batch, byteCount) = ([], 0)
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

    /// Skips blank lines. Checks the line by the node's own schema, so that an error names the line.
    private static func nextTodo(_ input: InputFile) throws -> (todo: JSONValue, byteCount: Int)? {
        while var line = try input.nextLine()?.readableBytesView {
            // Some editors begin a file with a byte order mark (RFC 8259 §8.1).
            if input.lineNumber == 1, line.starts(with: "\u{feff}".utf8) { line = line.dropFirst(3) }
            if line.allSatisfy(" \t\r\n".utf8.contains) { continue }
            let todo: JSONValue
            do { todo = try JSONValue(parsing: line) } catch {
                throw CommandFailure("line \(input.lineNumber): \(error)")
            }
            var faults = RequestFaults()
            Schema.importedTodo.check(todo, at: "", &faults)
            guard let fault = faults.list.first else { return (todo, line.count) }
            let member = fault.location.isEmpty ? "" : ", \(fault.location.dropFirst())"
            throw CommandFailure("line \(input.lineNumber)\(member): \(fault.message)")
        }
        return nil
    }
}
