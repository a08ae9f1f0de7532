internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import HTTPTypes
internal import HummingbirdCore

/// The todos that a client asks for.
package struct TodoList: Sendable {
    /// The todos of one part of a list without a limit.
    package static let chunkCount = 256
    /// The most todos on one page.
    static let maximumLimit: Int64 = 1000

    /// `nil`: all todos.
    var limit: Int?
    var cursor: TodoCursor?
    var isCompleted: Bool?

    let scope: TodoScope

    init(_ arguments: Arguments, in scope: TodoScope) throws(Problem) {
        self.scope = scope
        limit = arguments.integer(Operation.Parameter.limit.name).map { Int($0) }
        cursor = try arguments.text(Operation.Parameter.cursor.name).map(scope.cursor)
        isCompleted = arguments.boolean(Operation.Parameter.completed.name)
    }

    /// The path of the page after `cursor`.
    func path(behind cursor: TodoCursor) -> String {
        var path = "\(Operation.listTodos.path)?cursor=\(scope.text(of: cursor))"
        if let limit { path += "&limit=\(limit)" }
        if let isCompleted { path += "&completed=\(isCompleted)" }
        return path
    }
}

extension Operation.Parameter {
    static let limit = pageLimit(upTo: TodoList.maximumLimit, items: "todos")
    static let cursor = pageCursor(TodoScope.cursorPattern)
    static let completed = Operation.Parameter(
        "completed", in: .query, .boolean,
        "Only completed todos, or only open ones. Any letter case is read, and so are 1 and 0.")
}

extension TodoCursor {
    init(after todo: Todo) {
        self.init(createdAtMilliseconds: todo.createdAtMilliseconds, id: todo.id, externID: todo.externID)
    }
}
