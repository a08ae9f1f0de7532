internal import HTTPTypes
internal import Hummingbird
internal import Store
internal import Operations

/// The todos that a client asks for.
struct TodoList: Sendable {
    /// The most todos of a list in memory at a time. A longer list takes no more memory than this.
    static let chunkCount = 256
    /// A page whose todos take more than this is not kept whole either.
    static let lightBytes = 256 << 10
    /// The size of the pieces in which a list is sent. A client that takes one piece within the stall timeout is not
    /// cut off.
    static let pieceBytes = 64 << 10
    /// A todo that the REST API has accepted is not longer than this as JSON, so it fits into the rest of a piece.
    static let usualTodoBytes = 4 << 10
    /// The most todos on one page.
    static let maximumLimit: Int64 = 1000

    /// `nil`: all todos.
    var limit: Int?
    var cursor: TodoCursor?
    var isCompleted: Bool?

    init(_ arguments: Arguments) {
        limit = arguments.integer(Operation.Parameter.limit.name).map { Int($0) }
        cursor = arguments.text(Operation.Parameter.cursor.name).flatMap { TodoCursor(text: $0) }
        isCompleted = arguments.boolean(Operation.Parameter.completed.name)
    }

    /// The path of the page after `cursor`.
    func path(behind cursor: TodoCursor) -> String {
        var path = "\(Operation.listTodos.path)?cursor=\(cursor.text)"
        if let limit { path += "&limit=\(limit)" }
        if let isCompleted { path += "&completed=\(isCompleted)" }
        return path
    }
}

extension Operation.Parameter {
    static let limit = pageLimit(upTo: TodoList.maximumLimit, items: "todos")
    static let cursor = pageCursor(TodoCursor.pattern)
    static let completed = Operation.Parameter(
        "completed", in: .query, .boolean,
        "Only completed todos, or only open ones. Any letter case is read, and so are 1 and 0.")
}

extension TodoCursor {
    /// Both numbers have all their digits. So each cursor has one text, and each text that fits is a cursor.
    static let pattern = Schema.Pattern(expression: "^[0-9a-f]{32}$") { TodoCursor(text: $0) != nil }

    init(after todo: Todo) { self.init(createdAtMilliseconds: todo.createdAtMilliseconds, id: todo.id) }

    init?(text: String) {
        let digits = text.utf8
        guard digits.count == 32,
            digits.allSatisfy({ ("0"..."9").contains(Unicode.Scalar($0)) || ("a"..."f").contains(Unicode.Scalar($0)) }),
            let time = UInt64(text.prefix(16), radix: 16), let id = UInt64(text.suffix(16), radix: 16)
        else { return nil }
        self.init(createdAtMilliseconds: Int64(bitPattern: time), id: Int64(bitPattern: id))
    }

    var text: String {
        [UInt64(bitPattern: createdAtMilliseconds), UInt64(bitPattern: id)].map { number in
            let digits = String(number, radix: 16)
            return String(repeating: "0", count: 16 - digits.utf8.count) + digits
        }.joined()
    }
}
