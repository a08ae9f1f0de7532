internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSStore
internal import HTTPTypes

extension Schema {
    static let externID = externID(pattern: nil)
    /// The name of a new todo. It cannot be `.` or `..`: clients and proxies remove these two from a path (RFC 3986
    /// §5.2.4), so no client could ask for such a todo by its name.
    static let newExternID = externID(
        pattern: Pattern(
            expression: #"^(?!\.{1,2}$)"#, expectation: "anything but . and .., which no path can hold"
        ) { !$0.isSame(as: ".") && !$0.isSame(as: "..") })

    private static func externID(pattern: Pattern?) -> Self {
        string(length: 1...80, pattern: pattern).noted("The todo's id on every node. It never changes.")
            .example(.string("unique-id-123"))
    }

    static let todoText = string(length: 1...500).example(.string("Buy groceries"))
    static let completed = boolean.example(.boolean(false))
    static let todoID = integer(1...Int64.max).noted("Local to this node.").example(.number("1"))

    static let todo = object(
        named: "Todo",
        [
            .required("id", todoID),
            .required("extern_id", externID),
            .required("todo", todoText),
            .required("completed", completed),
            .required("created_at", createdAt),
        ])

    static let createTodo = closedObject(
        named: "CreateTodo",
        [.required("extern_id", newExternID), .required("todo", todoText), .optional("completed", completed)])

    /// Accepts a whole todo as the client read it, with the changes.
    static let updateTodo = closedObject(
        named: "UpdateTodo",
        [
            .optional("id", todoID.readOnly), .optional("extern_id", externID.readOnly),
            .optional("created_at", createdAt.readOnly), .optional("todo", todoText),
            .optional("completed", completed),
        ])
}

extension Operation {
    /// `GET /todos`.
    package static let listTodos = Operation(
        id: "list-todos", method: .get, path: "/todos", tag: todosTag,
        summary: "List todos, newest first",
        note:
            "Without `limit` the answer has all todos, and is sent while they are read. Todos that are created meanwhile are "
            + "missing, and no todo is there twice. Unknown parameters are ignored. Parameters that ask for other todos, such as "
            + "`offset`, `page` and `done`, are refused.",
        parameters: [.limit, .cursor, .completed, .ifMatch, .ifNoneMatch],
        unsupportedParameters: [
            .init("offset", "skip", harmlessValues: ["0"], advice: pagingAdvice),
            .init("page", harmlessValues: ["0", "1"], advice: pagingAdvice),
            .init("complete", "Completed", "is_completed", "isCompleted", "done", advice: "use completed"),
            .init("extern_id", advice: "use /todos/by-extern-id/{extern_id}"),
        ],
        answer: Answer(status: .ok, note: "The todos.", schema: .array(of: .todo), headers: [.listTag, .nextPage]))

    private static let pagingAdvice = "use limit, and follow the Link header to the next page"
    private static let noExpiry: UnsupportedParameter = .init("ttl", advice: "only the records of a collection expire")

    /// `POST /todos`.
    package static let createTodo = Operation(
        id: "create-todo", method: .post, path: "/todos", tag: todosTag, summary: "Create a todo",
        unsupportedParameters: [noExpiry], body: .createTodo,
        answer: Answer(status: .created, note: "The new todo.", schema: .todo, headers: [.location, .entityTag]),
        errors: [.duplicate(of: .sample, at: "/todos/by-extern-id/unique-id-123")])

    static let getTodo = byID.get
    static let updateTodo = byID.update
    static let deleteTodo = byID.delete
    static let getTodoByExternID = byExternID.get
    /// `PUT /todos/by-extern-id/{extern_id}`.
    package static let updateTodoByExternID = byExternID.update
    /// `DELETE /todos/by-extern-id/{extern_id}`.
    package static let deleteTodoByExternID = byExternID.delete

    private static let byID = oneTodo(
        at: "/todos/{id}", suffix: "", name: "a todo",
        Parameter(
            "id", in: .path, .todoID,
            "The todo's id on this node. Through a proxy, a cluster refuses it by default: use `extern_id`."))
    private static let byExternID = oneTodo(
        at: "/todos/by-extern-id/{extern_id}", suffix: "-by-extern-id", name: "a todo by the id that all nodes share",
        Parameter("extern_id", in: .path, .externID, "The todo's id on every node, percent-encoded."))

    private static func oneTodo(
        at path: String, suffix: String, name: String, _ parameter: Parameter
    ) -> (get: Self, update: Self, delete: Self) {
        let parameters = [parameter, .ifMatch, .ifNoneMatch]
        let get = Operation(
            id: "get-todo\(suffix)", method: .get, path: path, tag: todosTag, summary: "Get \(name)",
            parameters: parameters,
            answer: Answer(status: .ok, note: "The todo.", schema: .todo, headers: [.entityTag]), errors: [.noSuchTodo])
        let update = Operation(
            id: "update-todo\(suffix)", method: .put, path: path, tag: todosTag,
            summary: "Change the text of \(name), or whether it is completed",
            note:
                "Members that are missing in the body do not change. A value that the todo already has is not written, so it "
                + "beats no change on another node. Read-only members may be there with their current values; any other "
                + "value is a fault.", parameters: parameters, unsupportedParameters: [noExpiry], body: .updateTodo,
            answer: Answer(status: .ok, note: "The todo as it is now.", schema: .todo, headers: [.entityTag]),
            errors: [.noSuchTodo])
        let delete = Operation(
            id: "delete-todo\(suffix)", method: .delete, path: path, tag: todosTag, summary: "Delete \(name)",
            parameters: parameters, answer: Answer(status: .noContent, note: "The todo was deleted."),
            errors: [.noSuchTodo])
        return (get, update, delete)
    }
}

extension Todo {
    /// An example for the OpenAPI document.
    fileprivate static let sample = Self(
        id: 1, externID: "unique-id-123", text: "Buy groceries", isCompleted: false,
        createdAtMilliseconds: 1_767_323_045_678)
}

extension Operation.Header {
    static let location = Self(
        name: .location, note: "The path of the new todo by its `extern_id`, which holds on every node.")
    static let entityTag = Self(
        name: .eTag, note: "The strong tag of this state on this node, for `If-Match` and `If-None-Match`.")
    static let listTag = Self(name: .eTag, note: "The weak tag of this state, for `If-None-Match`.")
}
