internal import HTTPTypes
internal import Hummingbird
internal import NIOCore
internal import Store
internal import Operations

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
        let list = TodoList(arguments)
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
            var headers = HTTPFields.json(EntityTag(todo.version))
            headers.append(HTTPField(name: .location, value: path(of: todo)))
            return .json(.created, .json(todo), headers)
        }
    }

    private func path(of todo: Todo) -> String { "\(basePath)/todos/\(todo.id)" }

    private func get(_ arguments: Arguments) async throws -> Response {
        let todo =
            switch try arguments.address {
            case .id(let id): try await service.todo(id: id)
            case .externID(let externID): try await service.todo(externID: externID)
            }
        guard let todo else { throw Problem.noSuchTodo }
        let tag = EntityTag(todo.version)
        let headers = HTTPFields.json(tag)
        return try Preconditions(arguments).answer(for: tag, headers) ?? .json(.ok, .json(todo), headers)
    }

    private func update(_ arguments: Arguments) async throws -> Response {
        let fixed = FixedMembers(arguments.body)
        var condition = try Preconditions(arguments).condition
        if fixed != FixedMembers() { condition = condition ?? TodoCondition() }
        condition?.fixed = fixed
        do {
            let todo = try await service.update(
                try arguments.address, text: arguments.body.string("todo"),
                isCompleted: arguments.body.boolean("completed"), if: condition)
            guard let todo else { throw Problem.noSuchTodo }
            return .json(.ok, .json(todo), .json(EntityTag(todo.version)))
        } catch StoreError.unlike(let todo) {
            throw Problem.invalid(fixed.faults(against: todo, in: arguments.body))
        }
    }

    private func delete(_ arguments: Arguments) async throws -> Response {
        guard try await service.delete(try arguments.address, if: try Preconditions(arguments).condition) else {
            throw Problem.noSuchTodo
        }
        return Response(status: .noContent)
    }
}

extension Arguments {
    /// The todo that the first parameter names.
    fileprivate var address: TodoAddress {
        get throws {
            switch parameters.first?.value {
            case .integer(let id): .id(id)
            case .text(let externID): .externID(externID)
            case .boolean, nil: throw Problem.unexpected
            }
        }
    }
}
