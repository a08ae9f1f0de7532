package import ACSReplicatedData

/// How a request names a todo.
package enum TodoAddress: Sendable {
    /// The id in this database.
    case id(Int64)
    /// The id that a client has given, compared byte for byte. It names the same todo on every node.
    case externID(String)
}

/// A write of one todo, as a client asks for it. `RecordWrite` is the same for records.
package struct TodoWrite: Sendable {
    /// A create needs an `externID`. An update writes the given values: see `skipsEqualValues`.
    package enum Action: Sendable { case create, update, delete }

    /// What the write does.
    package let action: Action
    package let address: TodoAddress
    /// `nil`: an update leaves the text as it is.
    package let text: String?
    /// The same; a new todo is open.
    package let isCompleted: Bool?
    /// The `created_at` of a new todo; `nil`: now.
    package var createdAtMilliseconds: Int64?
    /// An update does not write a value that the todo has, so that this beats no concurrent change.
    package var skipsEqualValues: Bool = false
    /// Gets the todo, if it exists. The write fails unless this holds. Runs on the writer's thread.
    package var condition: (@Sendable (Todo) -> Bool)?

    /// Creates a write without a condition.
    package init(_ action: Action, _ address: TodoAddress, text: String? = nil, isCompleted: Bool? = nil) {
        (self.action, self.address, self.text, self.isCompleted) = (action, address, text, isCompleted)
    }

    /// `nil` for a todo that is named by its id.
    package var key: RowKey? { if case .externID(let text) = address { RowKey(.todo, ByteString(text)) } else { nil } }

    /// The result for a todo that exists, if the write leaves it as it is.
    package func idleOutcome(for todo: Todo) -> TodoOutcome? {
        guard action != .create else { return .exists(todo) }
        guard condition?(todo) != false else { return .refused(todo) }
        return action == .update && newText(for: todo) == nil && newCompleted(for: todo) == nil ? .unchanged(todo) : nil
    }

    /// The text that an update writes over that of this todo. Texts are compared byte for byte.
    func newText(for todo: Todo) -> String? {
        skipsEqualValues && text.map { ByteString($0) } == ByteString(todo.text) ? nil : text
    }

    /// The same for `completed`.
    func newCompleted(for todo: Todo) -> Bool? {
        skipsEqualValues && isCompleted == todo.isCompleted ? nil : isCompleted
    }
}

/// The result of a `TodoWrite`.
package enum TodoOutcome: Hashable, Sendable {
    case created(Todo), updated(Todo), deleted
    /// There was no value to write.
    case unchanged(Todo)
    /// A create has met this todo. `nil`: another program has spoilt the row with its key.
    case exists(Todo?)
    case missing
    /// The todo, as it is, does not meet the condition.
    case refused(Todo)
}
