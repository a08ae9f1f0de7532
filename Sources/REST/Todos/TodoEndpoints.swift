internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore
internal import Transport

/// The HTTP adapter of the built-in todos: their routes, numeric ids, tags and cursors.
struct TodoEndpoints<Service: TodoService>: Sendable {
    let service: Service
    /// See `Settings.isBalanced`.
    let isBalanced: Bool?
    let lists: Lists
    /// The beginning of all paths in answers.
    let basePath: String

    var all: [Endpoint] {
        [
            Endpoint(.listTodos, isBrief: true) { try await list($0) },
            Endpoint(.createTodo, isBrief: true) { try await write(.create, $0) },
            Endpoint(.getTodo, isBrief: true) { try await get($0) },
            Endpoint(.updateTodo, isBrief: true) { try await write(.update, $0) },
            Endpoint(.deleteTodo, isBrief: true) { try await write(.delete, $0) },
            Endpoint(.getTodoByExternID, isBrief: true) { try await get($0) },
            Endpoint(.updateTodoByExternID, isBrief: true) { try await write(.update, $0) },
            Endpoint(.deleteTodoByExternID, isBrief: true) { try await write(.delete, $0) },
        ]
    }

    private func scope(of arguments: Arguments) -> TodoScope {
        isBalanced ?? arguments.headers.hasComeThroughProxy ? .cluster : .node(service.nodeID.rawValue)
    }

    private func list(_ arguments: Arguments) async throws -> Response {
        let scope: TodoScope = scope(of: arguments)
        let list = try TodoList(arguments, in: scope)
        // The tag is weak, since a long list is read in parts. It is taken before the first read, so the list is never
        // older than its tag.
        let tag = EntityTag(isWeak: true, opaque: (scope == .cluster ? "" : "\(service.nodeID)-") + service.fingerprint)
        var headers = HTTPFields.json(tag)
        if let answer = try Preconditions(arguments).answer(for: tag, headers) { return answer }
        var cursor: TodoCursor? = list.cursor
        // A todo that is created meanwhile is newer than the place in the list, so no todo shows twice.
        let body: ResponseBody = try await lists.body(for: arguments.client, as: arguments.caller) {
            let count: Int = list.limit ?? TodoList.chunkCount
            // One more todo than the part shows tells whether there is a next one.
            let todos: [Todo] = try await service.page(
                after: cursor, limit: count + 1, isCompleted: list.isCompleted,
                ties: scope == .cluster ? .byExternID : .byID)
            cursor = todos.count > count ? TodoCursor(after: todos[count - 1]) : nil
            let bytes: Int = todos.reduce(0) { $0 + Item.todo($1).byteCount }
            return Lists.Part(count: min(count, todos.count), bytes: bytes, isLast: list.limit != nil || cursor == nil)
            {
                RecordForm.write(todos[$0], to: &$1)
            }
        }
        if list.limit != nil, let cursor { headers.setNextPage(basePath + list.path(behind: cursor)) }
        return Response(status: .ok, headers: headers, body: body)
    }

    private func write(_ action: TodoWrite.Action, _ arguments: Arguments) async throws -> Response {
        let (body, conditions): (JSONObject, Preconditions) = (arguments.body, try Preconditions(arguments))
        let scope: TodoScope = scope(of: arguments)
        let address: TodoAddress =
            action == .create ? .externID(body.string("extern_id") ?? "") : try address(arguments, in: scope)
        var write = TodoWrite(action, address, text: body.string("todo"), isCompleted: body.boolean("completed"))
        write.skipsEqualValues = true
        write.condition = {
            changedMembers(of: $0, in: body, scope).list.isEmpty
                && (conditions.isEmpty || conditions.allowWrite(over: scope.tag(of: $0)))
        }
        switch try await service.write(write) {
        case .created(let todo): return response(.created, todo, scope.tag(of: todo))
        case .updated(let todo), .unchanged(let todo): return response(.ok, todo, scope.tag(of: todo))
        case .deleted: return Response(status: .noContent)
        case .exists(let todo): throw Problem.duplicate(of: todo, at: todo.map(path))
        case .missing: throw Problem.noSuchTodo
        case .refused(let todo):
            // A request that is wrong in itself is not compared with a state (RFC 9110 §13.2.1).
            let faults: RequestFaults = changedMembers(of: todo, in: body, scope)
            throw faults.list.isEmpty ? Problem.preconditionFailed : Problem.invalid(faults)
        }
    }

    /// The path of the todo on every node.
    private func path(of todo: Todo) -> String {
        basePath + "/todos/by-extern-id/" + PercentEncoding.encode(todo.externID, keeping: "-._~")
    }

    private func get(_ arguments: Arguments) async throws -> Response {
        let scope: TodoScope = scope(of: arguments)
        guard let todo = try await service.todo(try address(arguments, in: scope)) else { throw Problem.noSuchTodo }
        let tag = scope.tag(of: todo)
        return try Preconditions(arguments).answer(for: tag, .json(tag)) ?? response(.ok, todo, tag)
    }

    private func response(_ status: HTTPResponse.Status, _ todo: Todo, _ tag: EntityTag) -> Response {
        var (text, headers): (ByteBuffer, HTTPFields) = (ByteBuffer(), .json(tag))
        text.reserveCapacity(Item.todo(todo).byteCount)
        RecordForm.write(todo, to: &text)
        if status == .created { headers[.location] = path(of: todo) }
        return .json(status, text, headers)
    }

    /// A client that sends back a whole todo sends the members that no write changes too. Returns a fault for each that differs.
    private func changedMembers(of todo: Todo, in body: JSONObject, _ scope: TodoScope) -> RequestFaults {
        let members: [(name: String, isSame: Bool?)] = [
            // The client may have read the todo on another node.
            ("id", body.integer("id").map { scope == .cluster || $0 == todo.id }),
            ("extern_id", body.string("extern_id")?.utf8.elementsEqual(todo.externID.utf8)),
            ("created_at", body.string("created_at").map { Timestamp.parse($0) == todo.createdAtMilliseconds }),
        ]
        var faults: RequestFaults = RequestFaults()
        for (name, isSame) in members where isSame == false {
            faults.add("expected what the todo has, since it cannot be changed", at: "body.\(name)", body[name])
        }
        return faults
    }

    /// The todo that the first parameter names.
    private func address(_ arguments: Arguments, in scope: TodoScope) throws -> TodoAddress {
        switch arguments.parameters.first?.value {
        case .integer(let id):
            guard scope == .cluster else { return .id(id) }
            let message =
                "behind a balancer an id names another todo on each node; use \(basePath)/todos/by-extern-id/{extern_id}"
                + (isBalanced == nil ? ", or set node.http.balanced: false if the proxy leads to one node only" : "")
            throw Problem.invalid(RequestFaults(list: [.init(message: message, location: "path.id")]))
        case .text(let externID): return .externID(externID)
        case .boolean, nil: throw Problem.unexpected
        }
    }
}
