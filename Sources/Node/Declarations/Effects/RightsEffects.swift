internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// The effects of `access`, `owner`, `team`, `limits` and a field's `write`, from what each sort of caller may do.
struct RightsEffects {
    private typealias Verb = CollectionDeclaration.Verb

    private let old: CollectionDeclaration
    private let new: CollectionDeclaration
    private let audience: Audience

    init(from old: CollectionDeclaration, to new: CollectionDeclaration, hasServerTokens: Bool) {
        self.old = old
        self.new = new
        audience = Audience(of: [old, new], hasServerTokens: hasServerTokens)
    }

    /// A changed owner or team field changes what these roles reach, so it shows here too.
    var ofAccess: [PossibleEffect] {
        func gains(_ verb: Verb) -> [Audience.Member] { audience.members(whoMay: verb, moreIn: new, than: old) }
        func losses(_ verb: Verb) -> [Audience.Member] { audience.members(whoMay: verb, moreIn: old, than: new) }
        let all: [PossibleEffect?] = [
            effect(.widens, "More callers may read records", of: [.read], gains),
            effect(.widens, "More callers may write records", of: Verb.writes, gains),
            effect(.hides, "Callers lose the right to read records", of: [.read], losses),
            effect(.refuses, "Writes will be refused, since callers lose a right", of: Verb.writes, losses),
            effect(.refuses, "Deletes will be refused while a protected field is set", of: [.delete]) { _ in
                rolesThatRecreate(among: gains(.create))
            },
            effect(.widens, "More callers may delete a record whose protected field is set", of: [.delete]) { _ in
                rolesThatRecreate(among: losses(.create))
            },
        ]
        let claims: [PossibleEffect] =
            audience.hasNewReadScope(in: new, after: old) ? audience.refusedClaims(in: new, reportedFor: new) : []
        let hasWiderWriters: Bool = !gains(.create).isEmpty || !gains(.update).isEmpty
        return all.compactMap(\.self) + claims + ofBlindUpdates(by: losses(.read)) + ofProtectedValues
            + (hasWiderWriters ? ofUnboundTeam : [])
    }

    /// A value in a protected field bars deletes, so such a value matters when it appears or goes.
    private var ofProtectedValues: [PossibleEffect] {
        let changes: [(DeclarationEffect.Kind, String, CollectionDeclaration, CollectionDeclaration)] = [
            (.refuses, "Deletes will be refused, since a protected field shows stored values", new, old),
            (.widens, "More callers may delete records, since a protected field loses its values", old, new),
        ]
        return changes.flatMap { (kind, message, own, other) -> [PossibleEffect] in
            own.fields.filter { $0.writers != nil }.map(\.column).filter { column in
                !other.fields.contains {
                    $0.column.storedName == column.storedName && $0.type == column.type && $0.column.kind == column.kind
                }
            }.map { (column: CollectionLayout.Column) -> PossibleEffect in
                new.effect(
                    kind, field: column.name, message, advice: "Check the callers that may delete and not write it",
                    tally: .ifAny { $0[column.storedName] == .null ? 0 : 1 })
            }
        }
    }

    /// A named role that may create and delete could reset a field that it may not write, so that field bars its deletes.
    private func rolesThatRecreate(among creators: [Audience.Member]) -> [Audience.Member] {
        creators.filter { member in
            guard case .role(let name) = member else { return false }
            return [old, new].allSatisfy { $0.access(to: .delete).roles.contains(name) }
                && new.fields.contains { $0.writers.map { !$0.isPublic && !$0.roles.contains(name) } == true }
        }
    }

    /// The answers to some updates tell of stored values.
    private func ofBlindUpdates(by formerReaders: [Audience.Member]) -> [PossibleEffect] {
        let updaters: [Audience.Member] = formerReaders.filter { !audience.reach(of: $0, to: .update, in: new).isEmpty }
        guard !updaters.isEmpty else { return [] }
        return [
            new.effect(
                .refuses, "Updates that depend on stored values will be refused without the right to read",
                advice: "Check that no If-Match, merge of an object or $add within bounds comes from "
                    + audience.names(updaters))
        ]
    }

    /// A caller that is confined to its teams gets its team from the JWT. One with a wider right has to name it.
    private var ofUnboundTeam: [PossibleEffect] {
        guard let team = new.fields.first(where: { $0.column == new.team?.column }), team.isRequired,
            !audience.reach(of: .user, to: .create, in: old).isEmpty, !old.access(to: .create).isPublic
        else { return [] }
        return [
            new.effect(
                .refuses, field: team.name,
                "A create by a caller with a wider right no longer gets its team from the JWT",
                advice: "Let these clients send \(team.name)")
        ]
    }

    var ofOwner: [PossibleEffect] {
        guard let owner = new.owner else { return binding("owner", from: old.owner, to: nil) }
        return binding("owner", from: old.owner, to: owner) + unassigned(owner, .owner(owner.storedName))
    }

    var ofTeam: [PossibleEffect] {
        guard let team = new.team else { return binding("team", from: old.team?.column, to: nil) }
        let isOtherClaim: Bool = old.team?.claim != team.claim
        return binding("team", from: isOtherClaim ? nil : old.team?.column, to: team.column)
            + unassigned(team.column, .team(team.column.storedName, claim: team.claim))
    }

    /// A named role frees a caller of the limits, so they can change with `access` alone.
    var ofLimits: [PossibleEffect] {
        ofLongestLife
            + DeclarationKey.Limit.allCases.flatMap { (key: DeclarationKey.Limit) -> [PossibleEffect] in
                let bound: [Audience.Member] = writers { Self.isTighter(key, $1, than: $0) }
                let freed: [Audience.Member] = writers { before, after in
                    // A declaration that raises a limit says so itself. A default does not.
                    Self.isTighter(key, before, than: after)
                        && (after == nil || !Self.isTighter(key, new.limits, than: nil))
                }
                var effects: [PossibleEffect] = []
                if !bound.isEmpty {
                    var effect: PossibleEffect = new.effect(
                        .refuses, "Writes beyond a new limit will be refused",
                        advice: "Check that limits.\(key.rawValue) is enough for \(audience.names(bound))")
                    if key == .recordSize, let most = (new.publicLimits ?? new.limits)?.recordBytes {
                        effect.effect.counted = "larger stored records"
                        effect.tally = .certain { $0.contentBytes > most ? 1 : 0 }
                    }
                    effects.append(effect)
                }
                if !freed.isEmpty {
                    effects.append(
                        new.effect(
                            .widens, "Callers may write without a former limit",
                            advice: "Check that \(audience.names(freed)) need no limits.\(key.rawValue)"))
                }
                return effects
            }
    }

    /// Under declared `limits`, a caller's `?ttl` can only shorten the declared one.
    private var ofLongestLife: [PossibleEffect] {
        guard old.timeToLive != nil, new.timeToLive != nil else { return [] }
        let had: Int64 = old.lifeMilliseconds ?? .max
        let has: Int64 = new.lifeMilliseconds ?? .max
        let bound: [Audience.Member] = writers(isDeclared: true) { $1 != nil && has < ($0 == nil ? .max : had) }
        let freed: [Audience.Member] = writers(isDeclared: true) { $0 != nil && $1 == nil && had < .max }
        let all: [(DeclarationEffect.Kind, String, [Audience.Member])] = [
            (.refuses, "Writes within limits will be refused if their ?ttl exceeds the declared one", bound),
            (.widens, "More callers may give a record a longer life than the declared ttl", freed),
        ]
        return all.filter { !$0.2.isEmpty }.map { kind, message, members in
            new.effect(kind, message, advice: "Check that this is meant for \(audience.names(members))")
        }
    }

    /// The effects of a field's `write` on those who may write the record before and after.
    func ofWriters(from before: FieldDeclaration, to after: FieldDeclaration) -> [PossibleEffect] {
        var gains: [Audience.Member] = []
        var losses: [Audience.Member] = []
        for member in audience.members {
            // A role that only the field names adds to what its JWT may write as a user.
            let isOnlyOfField: Bool =
                (names(member, before) || names(member, after))
                && !(audience.mayWrite(member, in: old) && audience.mayWrite(member, in: new))
            let writer: Audience.Member = isOnlyOfField ? .user : member
            guard audience.mayWrite(writer, in: old), audience.mayWrite(writer, in: new) else { continue }
            let all = Audience.Reach(isAll: true)
            let had: Audience.Reach = names(member, before) ? all : reach(of: writer, to: before, in: old)
            let has: Audience.Reach = names(member, after) ? all : reach(of: writer, to: after, in: new)
            if !had.includes(has) { gains.append(member) }
            if !has.includes(had) { losses.append(member) }
        }
        let all: [(DeclarationEffect.Kind, String, [Audience.Member])] = [
            (.widens, "More callers may change a field", gains),
            (.refuses, "Writes of a field will be refused, since callers lose a right", losses),
            (
                .widens, "More callers may delete a record in which a field is set",
                deleters(moreBarredBy: (before, old), than: (after, new)).filter { !gains.contains($0) }
            ),
            (
                .refuses, "Deletes will be refused while a field is set",
                deleters(moreBarredBy: (after, new), than: (before, old)).filter { !losses.contains($0) }
            ),
        ]
        return all.filter { !$0.2.isEmpty }.map { kind, message, members in
            new.effect(
                kind, field: after.name, message, advice: "Check that this is meant for \(audience.names(members))",
                counted: "stored records", tally: .allRecords(of: new.name))
        }
    }

    /// A value bars the deletes of those who may not write it. One that users may write stops no named role.
    private func deleters(
        moreBarredBy first: (FieldDeclaration, CollectionDeclaration),
        than second: (FieldDeclaration, CollectionDeclaration)
    ) -> [Audience.Member] {
        guard first.0.writers != second.0.writers else { return [] }
        return audience.members.filter { member in
            func unbarred(_ field: FieldDeclaration, _ declaration: CollectionDeclaration) -> Audience.Reach {
                let isNamed: Bool = member != .user && !declaration.access(to: .delete).isPublic
                guard let writers = field.writers,
                    !isNamed || !writers.roles.contains(where: declaration.isRoleOfStrangers)
                else { return Audience.Reach(isAll: true) }
                return audience.reach(of: member, by: writers, in: declaration)
            }
            let mayDelete: Bool = [old, new].allSatisfy { !audience.reach(of: member, to: .delete, in: $0).isEmpty }
            let left: Audience.Reach = unbarred(first.0, first.1)
            return mayDelete && !left.includes(unbarred(second.0, second.1))
                && !left.includes(audience.reach(of: member, to: .delete, in: first.1))
        }
    }

    private func names(_ member: Audience.Member, _ field: FieldDeclaration) -> Bool {
        guard case .role(let name) = member else { return false }
        return field.writers?.roles.contains(name) == true
    }

    /// Whether some caller may write the record, but not always this field.
    func isProtected(_ field: FieldDeclaration) -> Bool {
        audience.members.contains { audience.mayWrite($0, in: new) && !reach(of: $0, to: field, in: new).isAll }
    }

    /// Those who may update a record that they may not delete.
    var updatersWithoutDelete: String? {
        let members: [Audience.Member] = audience.members.filter {
            !audience.reach(of: $0, to: .delete, in: new).includes(audience.reach(of: $0, to: .update, in: new))
        }
        return members.isEmpty ? nil : audience.names(members)
    }

    /// A `write` that reaches all records which the member may write is no restriction.
    private func reach(of member: Audience.Member, to field: FieldDeclaration, in declaration: CollectionDeclaration)
        -> Audience.Reach
    {
        guard let writers = field.writers else { return Audience.Reach(isAll: true) }
        let own: Audience.Reach = audience.reach(of: member, by: writers, in: declaration)
        let isUnrestricted: Bool = [Verb.create, .update].allSatisfy {
            own.includes(audience.reach(of: member, to: $0, in: declaration))
        }
        return isUnrestricted ? Audience.Reach(isAll: true) : own
    }

    private func effect(
        _ kind: DeclarationEffect.Kind, _ message: String, of verbs: [Verb], _ members: (Verb) -> [Audience.Member]
    ) -> PossibleEffect? {
        var groups: [(members: [Audience.Member], verbs: [String])] = []
        for verb in verbs {
            let some: [Audience.Member] = members(verb)
            if let index = groups.firstIndex(where: { $0.members == some }) {
                groups[index].verbs.append(verb.rawValue)
            } else if !some.isEmpty {
                groups.append((some, [verb.rawValue]))
            }
        }
        guard !groups.isEmpty else { return nil }
        let parts: [String] = groups.map { "\(audience.names($0.members)) (\($0.verbs.joined(separator: ", ")))" }
        return new.effect(
            kind, message, advice: "Check that this is meant for \(parts.joined(separator: "; "))",
            counted: "stored records", tally: .allRecords(of: new.name))
    }

    /// Owner and team also bind writers for whom `access` does not name them: their ids, and the values of these fields.
    private func binding(_ role: String, from before: CollectionLayout.Column?, to after: CollectionLayout.Column?)
        -> [PossibleEffect]
    {
        guard before?.storedName != after?.storedName else { return [] }
        let hasBoundWriters: Bool = [old, new].contains { each in
            audience.members.contains { member in
                let update: Audience.Reach = audience.reach(of: member, to: .update, in: each)
                let isConfined: Bool = [Verb.read, .create, .update].contains {
                    !audience.reach(of: member, to: $0, in: each).scopes.isEmpty
                }
                let isBoundByField: Bool = each.fields.contains {
                    ($0.column == before || $0.column == after) && $0.writers != nil
                }
                let isBoundAsUser: Bool = role == Access.owner && member == .user && !each.readers.followsServer
                return audience.mayWrite(member, in: each)
                    && (isConfined || isBoundAsUser || isBoundByField || each.limits?.recordCount != nil
                        || (!each.key.isEmpty && !update.isAll))
            }
        }
        guard hasBoundWriters else { return [] }
        var effects: [PossibleEffect] = [
            new.effect(
                .refuses, "Users' writes will be refused unless their ids and values fit another owner or team",
                advice: "Check the clients that choose an id, or write the \(role) field")
        ]
        if let before {
            effects.append(
                new.effect(
                    .widens, field: before.name, "Users may choose the value of the former owner or team field",
                    advice: "To prevent that, give the field a write"))
        }
        return effects
    }

    private func unassigned(_ column: CollectionLayout.Column, _ scope: Audience.Scope) -> [PossibleEffect] {
        func decides(in declaration: CollectionDeclaration) -> Bool {
            [Verb.read, .update, .delete].contains {
                audience.reach(of: .user, to: $0, in: declaration).scopes.contains(scope)
            }
        }
        guard decides(in: new), !decides(in: old) else { return [] }
        return [
            new.effect(
                .hides, field: column.name,
                "Stored records have no value in the new team or owner field, which hides them from their users",
                advice: "Go back to the former declaration, or fill the field by SQL: "
                    + "UPDATE [\(new.name)] SET [\(column.name)] = 'NAME' WHERE [\(column.name)] ISNULL",
                tally: .ifAny { column.content(of: $0[column.storedName]) == .null ? 1 : 0 })
        ]
    }

    /// Those who keep a right to write, and whose limits for it before and after meet the condition.
    private func writers(isDeclared: Bool = false, where condition: (UserLimits?, UserLimits?) -> Bool) -> [Audience
        .Member]
    {
        audience.members.filter { member in
            Verb.writes.contains { verb in
                func limits(in declaration: CollectionDeclaration) -> UserLimits? {
                    guard !declaration.readers.followsServer, !isDeclared || declaration.limits != nil else {
                        return nil
                    }
                    var access: Access = declaration.access(to: verb)
                    if case .role(let name) = member, access.roles.contains(name) { return nil }
                    access.isPublic = false
                    let isPublicOnly: Bool = !audience.reach(of: member, by: access, in: declaration).isAll
                    return declaration.access(to: verb).isPublic && isPublicOnly
                        ? declaration.publicLimits : declaration.limits
                }
                let keepsRight: Bool = [old, new].allSatisfy { !audience.reach(of: member, to: verb, in: $0).isEmpty }
                return keepsRight && condition(limits(in: old), limits(in: new))
            }
        }
    }

    private static func isTighter(_ key: DeclarationKey.Limit, _ first: UserLimits?, than second: UserLimits?) -> Bool {
        switch key {
        case .records: return (first?.recordCount ?? .max) < (second?.recordCount ?? .max)
        case .recordSize: return (first?.recordBytes ?? .max) < (second?.recordBytes ?? .max)
        case .writes:
            guard let own = first?.writes else { return false }
            guard let other = second?.writes else { return true }
            return own.count < other.count || own.period * other.count > other.period * own.count
        }
    }
}
