internal import ACSAPIValues
internal import ACSStore

extension CollectionDeclaration {
    /// What a node serves while it has this declaration's table, and has received `next`. No caller gets a right that
    /// `next` withdraws. `nil`: the collection is gone, and admits nobody.
    package func narrowed(to next: CollectionDeclaration?) -> CollectionDeclaration {
        if let next, next.layout == layout, next.fields.map(\.references) == fields.map(\.references) { return next }
        // These roles mean other records under another field.
        var unusable: Set<String> = []
        if owner?.storedName != next?.owner?.storedName { unusable.insert(Access.owner) }
        if team?.column.storedName != next?.team?.column.storedName || team?.claim != next?.team?.claim {
            unusable.insert(Team.role)
        }
        func both(_ own: Access, _ other: Access?) -> Access {
            var common: Access = own.intersection(other ?? Access(), isRoleOfUsers: isRoleOfStrangers)
            common.roles.subtract(unusable)
            return common
        }
        var narrowed: CollectionDeclaration = self
        narrowed.readers = both(readers, next?.readers)
        narrowed.writers = both(writers, next?.writers)
        for verb in Verb.writes where verbWriters[verb] != nil || next?.verbWriters[verb] != nil {
            narrowed.verbWriters[verb] = both(access(to: verb), next?.access(to: verb))
        }
        for (index, field) in fields.enumerated() {
            let other: Access? = next?.fields.first { $0.column.storedName == field.column.storedName }?.writers
            guard let first = field.writers ?? other else { continue }
            narrowed.fields[index].writers = both(first, other ?? first)
        }
        narrowed.limits = next?.limits ?? limits
        return narrowed
    }
}

extension Access {
    /// Admits only callers that both admit. `authenticated` includes each role for which `isRoleOfUsers` holds.
    fileprivate func intersection(_ other: Access, isRoleOfUsers: (String) -> Bool) -> Access {
        guard self != other, !other.isPublic else { return self }
        guard !isPublic else { return other }
        let common: Set<String> = roles.union(other.roles).filter { role in
            [roles, other.roles].allSatisfy {
                $0.contains(role) || $0.contains(Self.authenticated) && isRoleOfUsers(role)
            }
        }
        return Access(roles: common, followsServer: followsServer && other.followsServer)
    }
}
