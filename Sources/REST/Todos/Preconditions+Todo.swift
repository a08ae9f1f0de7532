internal import ACSOperations
internal import ACSStore

extension Preconditions {
    /// The condition for a write; `nil` if the request has none.
    var condition: TodoCondition? {
        guard ifMatch != nil || ifNoneMatch != nil else { return nil }
        return TodoCondition(
            demanded: ifMatch?.versions(withWeak: false) ?? .all,
            excluded: ifNoneMatch?.versions(withWeak: true) ?? .some([]))
    }
}

extension EntityTagList {
    /// The versions of todos that these tags name. Tags that cannot belong to a todo are left out.
    ///
    /// - Parameter withWeak: whether a weak tag counts too.
    fileprivate func versions(withWeak: Bool) -> TodoCondition.Versions {
        switch self {
        case .any: .all
        case .tags(let tags):
            .some(tags.compactMap { withWeak || !$0.isWeak ? $0.digest.map { TodoVersion(digest: $0) } : nil })
        }
    }
}

extension EntityTag {
    /// The strong tag of a todo.
    init(_ version: TodoVersion) { self.init(digest: version.digest) }
}
