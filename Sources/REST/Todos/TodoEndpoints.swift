internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import HTTPTypes
internal import Hummingbird
internal import NIOCore

/// Carries out the operations on todos.
struct TodoEndpoints<Service: TodoService>: Sendable {
    private let service: Service
    private let room: ListLimits
    private let basePath: String

    /// - Parameters:
    ///   - unsent: the room for lists that clients have not taken. A client that has used up its share gets no lists.
    ///   - basePath: the beginning of all paths in answers.
    init(service: Service, unsent: SharedRoom, basePath: String) {
        self.service = service
        self.basePath = basePath
        room = ListLimits(unsent: unsent)
    }

    var all: [Endpoint] {
        [
            Endpoint(.listTodos, isBrief: true) { try await list($0) },
            Endpoint(.createTodo, isBrief: true) { try await create($0.body) },
            Endpoint(.getTodo, isBrief: true) { try await get($0) },
            Endpoint(.updateTodo, isBrief: true) { try await update($0) },
            Endpoint(.deleteTodo, isBrief: true) { try await delete($0) },
            Endpoint(.getTodoByExternID, isBrief: true) { try await get($0) },
            Endpoint(.updateTodoByExternID, isBrief: true) { try await update($0) },
            Endpoint(.deleteTodoByExternID, isBrief: true) { try await delete($0) },
        ]
    }

    private func list(_ arguments: Arguments) async throws -> Response {
        let list = try TodoList(arguments, in: service.scope)
        // The tag is weak, since a long list is read in parts. It is taken before the first read, so the list is never
        // older than its tag.
        let tag = EntityTag(isWeak: true, opaque: service.version)
        var headers = HTTPFields.json(tag)
        if let answer = try Preconditions(arguments).answer(for: tag, headers) { return answer }
        let text = TodoListText(list, service, room, for: arguments.client)
        if let next = try await text.begin() {
            headers.setNextPage(basePath + list.path(behind: next))
        }
        return Response(status: .ok, headers: headers, body: text.body)
    }

    private func create(_ body: JSONObject) async throws -> Response {
        guard let externID = body.string("extern_id"), let text = body.string("todo") else { throw Problem.unexpected }
        let isCompleted = body.boolean("completed") ?? false
        switch try await service.create(externID: externID, text: text, isCompleted: isCompleted) {
        case .exists(let todo): throw Problem.duplicate(of: todo, at: todo.map(path))
        case .created(let todo):
            var headers = HTTPFields.json(service.scope.tag(of: todo))
            headers.append(HTTPField(name: .location, value: path(of: todo)))
            return .json(.created, .json(todo), headers)
        }
    }

    private func path(of todo: Todo) -> String { basePath + service.scope.path(of: todo) }

    private func get(_ arguments: Arguments) async throws -> Response {
        let todo =
            switch try address(arguments) {
            case .id(let id): try await service.todo(id: id)
            case .externID(let externID): try await service.todo(externID: externID)
            }
        guard let todo else { throw Problem.noSuchTodo }
        let tag = service.scope.tag(of: todo)
        let headers = HTTPFields.json(tag)
        return try Preconditions(arguments).answer(for: tag, headers) ?? .json(.ok, .json(todo), headers)
    }

    private func update(_ arguments: Arguments) async throws -> Response {
        var fixed = FixedMembers(arguments.body)
        // The client may have read the todo on another node.
        if service.scope == .cluster { fixed.id = nil }
        var condition = try condition(arguments)
        if fixed != FixedMembers() { condition = condition ?? TodoCondition() }
        condition?.fixed = fixed
        do {
            let todo = try await service.update(
                try address(arguments), text: arguments.body.string("todo"),
                isCompleted: arguments.body.boolean("completed"), if: condition)
            guard let todo else { throw Problem.noSuchTodo }
            return .json(.ok, .json(todo), .json(service.scope.tag(of: todo)))
        } catch StoreError.unlike(let todo) {
            throw Problem.invalid(fixed.faults(against: todo, in: arguments.body))
        }
    }

    private func delete(_ arguments: Arguments) async throws -> Response {
        guard try await service.delete(try address(arguments), if: try condition(arguments)) else {
            throw Problem.noSuchTodo
        }
        return Response(status: .noContent)
    }

    private func condition(_ arguments: Arguments) throws -> TodoCondition? {
        var condition = try Preconditions(arguments).condition
        condition?.hasSharedVersions = service.scope == .cluster
        return condition
    }

    /// The todo that the first parameter names.
    private func address(_ arguments: Arguments) throws -> TodoAddress {
        switch arguments.parameters.first?.value {
        case .integer(let id):
            guard service.scope == .cluster else { return .id(id) }
            let message =
                "behind a balancer an id names another todo on each node; use \(basePath)/todos/by-extern-id/{extern_id}"
            throw Problem.invalid(RequestFaults(list: [.init(message: message, location: "path.id")]))
        case .text(let externID): return .externID(externID)
        case .boolean, nil: throw Problem.unexpected
        }
    }
}
