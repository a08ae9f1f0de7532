internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSStore

/// What each key of a view does when it changes. A view also changes with the fields and the rights of its collections.
struct ViewEffects {
    private static let aggregates: Set<Substring> = [
        "avg", "count", "group_concat", "json_group_array", "json_group_object", "max", "min", "string_agg", "sum",
        "total",
    ]

    private let old: CollectionDeclaration?
    private let new: CollectionDeclaration
    /// The collections that the new view reads, as they are declared before and after.
    private let sources: [(old: CollectionDeclaration?, new: CollectionDeclaration)]
    private let audience: Audience

    init(_ view: CollectionDeclaration, in file: CollectionsFile, after former: CollectionsFile, hasServerTokens: Bool)
    {
        let old: CollectionDeclaration? = former.views.first { $0.name == view.name }
        let names: [String] = view.layout.view?.tables.map(\.name) ?? []
        let after: [CollectionDeclaration] = file.collections.filter { names.contains($0.name) }
        let before: [CollectionDeclaration] = former.collections.filter { names.contains($0.name) }
        self.old = old
        new = view
        sources = after.map { source in (before.first { $0.name == source.name }, source) }
        audience = Audience(of: [view, old ?? view] + before + after, hasServerTokens: hasServerTokens)
    }

    static func removal(of old: CollectionDeclaration) -> PossibleEffect {
        old.effect(.refuses, "All requests for a removed view will be refused", advice: "Check that no client uses it")
    }

    var all: [PossibleEffect] {
        DeclarationKey.View.allCases.flatMap { (key: DeclarationKey.View) -> [PossibleEffect] in
            switch key {
            case .sql: return ofOtherRows + ofLostColumns
            case .access: return sources.compactMap { exposure(of: $0.new, after: $0.old) } + ofLostReaders
            // Both decide what the roles of `access` reach, so one check covers them.
            case .owner: return ofClaims
            case .team: return []
            }
        }
    }

    private var ofOtherRows: [PossibleEffect] {
        guard let old, old.layout.view?.sql != new.layout.view?.sql else { return [] }
        return [
            new.effect(
                .hides, "A view with other SQL may no longer show some rows or values",
                advice: "Check the new SQL against what its clients expect")
        ]
    }

    private var ofLostColumns: [PossibleEffect] {
        (old?.fields ?? []).filter { field in !new.fields.contains { $0.name == field.name } }.map { field in
            new.effect(
                .refuses, field: field.name, "A view loses a column, and queries that name it will be refused",
                advice: "First change the clients that use \(field.name)")
        }
    }

    private var ofClaims: [PossibleEffect] {
        let hasSameSQL: Bool = old?.layout.view?.sql == new.layout.view?.sql
        guard audience.hasNewReadScope(in: new, after: hasSameSQL ? old : nil) else { return [] }
        return sources.filter { $0.old != nil }.flatMap { audience.refusedClaims(in: $0.new, reportedFor: new) }
    }

    private var ofLostReaders: [PossibleEffect] {
        guard let old, case let losses = audience.members(whoMay: .read, moreIn: old, than: new), !losses.isEmpty else {
            return []
        }
        return [
            new.effect(
                .hides, "Callers lose the right to read rows of a view",
                advice: "Check that this is meant for \(audience.names(losses))")
        ]
    }

    /// For those who get more of the collection through the view than `access` gives them, unless they got the same before.
    /// Nobody can tell what other SQL shows, so it counts as showing more.
    private func exposure(of source: CollectionDeclaration, after former: CollectionDeclaration?) -> PossibleEffect? {
        let members: [Audience.Member] = audience.members.filter { member in
            guard exposes(source, through: new, to: member) else { return false }
            guard let old, let former, exposes(former, through: old, to: member) else { return true }
            let had: Set<CollectionLayout.Column> = old.layout.view?.readColumns[source.name] ?? []
            let has: Set<CollectionLayout.Column> = new.layout.view?.readColumns[source.name] ?? []
            return old.layout.view?.sql != new.layout.view?.sql || !had.isSuperset(of: has)
                || !audience.reach(of: member, to: .read, in: old).includes(
                    audience.reach(of: member, to: .read, in: new))
        }
        guard !members.isEmpty else { return nil }
        let columns: [String] = (new.layout.view?.readColumns[source.name] ?? []).map(\.name).sorted()
        let fields: String = columns.isEmpty ? "" : " (\(columns.joined(separator: ", ")))"
        return new.effect(
            .widens, "A view shows values of a guarded collection to callers who may not read them there",
            advice: "Check that what it reads of \(source.name)\(fields) is meant for \(audience.names(members))",
            counted: "stored records of \(source.name)", tally: .allRecords(of: source.name))
    }

    private func exposes(
        _ source: CollectionDeclaration, through view: CollectionDeclaration, to member: Audience.Member
    )
        -> Bool
    {
        let direct: Audience.Reach = audience.reach(of: member, to: .read, in: source)
        let shown: Audience.Reach = audience.reach(of: member, to: .read, in: view)
        guard !direct.isAll, !shown.isEmpty else { return false }
        guard !shown.isAll else { return true }
        return !shown.scopes.allSatisfy { scope in
            switch scope {
            case .owner:
                guard let field = Self.field(of: source, deciding: view.owner, in: view) else { return false }
                return direct.scopes.contains(.owner(field.storedName))
            case .team(_, let claim):
                guard let field = Self.field(of: source, deciding: view.team?.column, in: view) else { return false }
                return direct.scopes.contains(.team(field.storedName, claim: claim))
            }
        }
    }

    /// The field that the column passes on, if each row surely comes from records with its value in that field. That holds
    /// for a single SELECT that names the collection once, has no window, and groups by the field if it aggregates.
    private static func field(
        of source: CollectionDeclaration, deciding column: CollectionLayout.Column?, in view: CollectionDeclaration
    ) -> CollectionLayout.Column? {
        guard let column, let query = view.layout.view,
            case let origins = query.fields(of: source.name, behind: column), origins.count == 1,
            let field = source.layout.columns.first(where: { $0.storedName == origins[0] })
        else { return nil }
        let spaced: String = query.sql.lowercased().map { $0 == "(" ? " ( " : String($0) }.joined()
        let words: [Substring] = spaced.split { !($0.isLetter || $0.isNumber || "_.(".contains($0)) }
        guard words.count(where: { $0 == "select" }) == 1, words.count(where: { $0 == source.name }) == 1,
            !words.contains("over"), !query.sql.contains("--"), !query.sql.contains("/*")
        else { return nil }
        guard zip(words, words.dropFirst()).contains(where: { aggregates.contains($0) && $1 == "(" }) else {
            return field
        }
        guard words.count(where: { $0 == "group" }) == 1 else { return nil }
        let tokens: [Substring] = spaced.map { $0 == "," ? " , " : String($0) }.joined().split(
            whereSeparator: \.isWhitespace)
        let group: ArraySlice<Substring> = tokens.drop { $0 != "group" }.dropFirst(2).prefix {
            ![",", "having", "order", "limit", ";"].contains($0)
        }
        let name: String? = group.first?.split(separator: ".").last?.filter { !"\"`[];".contains($0) }.description
        return group.count == 1 && name == field.name.lowercased() ? field : nil
    }
}
