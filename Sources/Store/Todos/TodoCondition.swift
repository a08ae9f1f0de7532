/// A condition for a write. The write's own transaction checks it against the todo as it is.
package struct TodoCondition: Hashable, Sendable {
    /// A set of versions of a todo.
    package enum Versions: Hashable, Sendable {
        case all
        case some([TodoVersion])

        func contains(_ version: TodoVersion) -> Bool {
            switch self {
            case .all: true
            case .some(let versions): versions.contains(version)
            }
        }
    }

    /// The todo must have one of these versions (`If-Match`, RFC 9110 §13.1.1).
    package var demanded: Versions
    /// The todo must have none of these versions (`If-None-Match`, §13.1.2).
    package var excluded: Versions

    /// The client's values of the members that no write changes.
    package var fixed: FixedMembers
    /// Whether the versions are those of `Todo.sharedVersion`.
    package var hasSharedVersions: Bool = false

    /// By default every todo meets the condition.
    package init(
        demanded: Versions = .all, excluded: Versions = .some([]), fixed: FixedMembers = FixedMembers()
    ) {
        self.demanded = demanded
        self.excluded = excluded
        self.fixed = fixed
    }

    /// Returns if the todo meets the condition. Throws `unlike` before `refused`: a request that is wrong in itself is
    /// not compared with a state (RFC 9110 §13.2.1).
    package func check(_ todo: Todo) throws(StoreError) {
        guard fixed.agree(with: todo) else { throw .unlike(todo) }
        // Without any version to compare with, the writer's thread need not compute that of the todo.
        if demanded == .all, excluded == .some([]) { return }
        let version = hasSharedVersions ? todo.sharedVersion : todo.version
        guard demanded.contains(version), !excluded.contains(version) else { throw .refused }
    }
}
