package import Transport

/// A change of a todo that a reader of this node can see.
package struct TodoChange: Hashable, Sendable {
    /// What has happened to the todo.
    package enum Kind: Sendable {
        case created, updated, deleted
    }

    /// What has happened to the todo.
    package let kind: Kind
    /// The todo after the change; for a delete, the todo before it.
    package let todo: Todo
    /// The node that made the latest write of a row that came from a peer; `nil`: this node has made the change.
    package let origin: NodeID?

    /// `nil` if a reader sees no difference.
    init?(from old: Todo?, to new: Todo?, origin: NodeID?) {
        guard old != new, let todo = new ?? old else { return nil }
        kind = old == nil ? .created : new == nil ? .deleted : .updated
        self.todo = todo
        self.origin = origin
    }
}
