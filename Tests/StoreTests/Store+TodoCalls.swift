import ACSStore

/// A write has met a todo that does not meet its condition.
struct Refused: Error, Equatable {
    let todo: Todo
}

typealias TodoCondition = @Sendable (Todo) -> Bool

/// Short forms of `TodoWrite`.
extension Store {
    func todo(id: Int64) async throws(StoreError) -> Todo? { try await todo(.id(id)) }

    func todo(externID: String) async throws(StoreError) -> Todo? { try await todo(.externID(externID)) }

    func create(externID: String, text: String, isCompleted: Bool = false) async throws(StoreError) -> TodoOutcome {
        try await write(TodoWrite(.create, .externID(externID), text: text, isCompleted: isCompleted))
    }

    /// `nil`: there is no such todo.
    func update(
        _ address: TodoAddress, text: String? = nil, isCompleted: Bool? = nil, if condition: TodoCondition? = nil
    ) async throws -> Todo? {
        switch try await write(TodoWrite(.update, address, text: text, isCompleted: isCompleted), if: condition) {
        case .updated(let todo), .unchanged(let todo): todo
        default: nil
        }
    }

    func delete(_ address: TodoAddress, if condition: TodoCondition? = nil) async throws -> Bool {
        try await write(TodoWrite(.delete, address), if: condition) == .deleted
    }

    private func write(_ plain: TodoWrite, if condition: TodoCondition?) async throws -> TodoOutcome {
        var conditional = plain
        conditional.condition = condition
        let outcome = try await write(conditional)
        if case .refused(let todo) = outcome { throw Refused(todo: todo) }
        return outcome
    }
}

extension TodoWrite {
    static func imported(externID: String, text: String, isCompleted: Bool, createdAtMilliseconds: Int64?) -> Self {
        var write = Self(.create, .externID(externID), text: text, isCompleted: isCompleted)
        write.createdAtMilliseconds = createdAtMilliseconds
        return write
    }
}
