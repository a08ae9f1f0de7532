internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore

/// What each key of a collection does when it changes.
struct CollectionEffects {
    /// The search for records that share a key remembers a hash of each. So many take 16 MiB.
    private static let maxKeyCount: Int = 1_500_000

    /// `nil`: the collection is new. Records may be stored under its name all the same.
    let old: CollectionDeclaration?
    let new: CollectionDeclaration
    let hasServerTokens: Bool
    /// What the node's file remembers under this name, also from an earlier declaration.
    let former: FormerCollection?
    /// In milliseconds since 1970.
    let now: Int64

    static func removal(of old: CollectionDeclaration) -> [PossibleEffect] {
        let history: String = old.layout.history == nil ? "" : ". Its history ages out meanwhile"
        let expiry: String = old.timeToLive == nil ? "" : ". Its records go on expiring"
        return [
            old.effect(
                .hides, "The records of a removed collection are hidden, and stay stored",
                advice: "To see them, declare the collection again\(history)\(expiry)", tally: .ifAny { _ in 1 }),
            old.effect(
                .refuses, "All requests for a removed collection will be refused",
                advice: "Check that no client uses it"),
        ]
    }

    var all: [PossibleEffect] {
        guard old != new else { return [] }
        let rights: RightsEffects? = old.map { RightsEffects(from: $0, to: new, hasServerTokens: hasServerTokens) }
        return DeclarationKey.Collection.allCases.flatMap { (key: DeclarationKey.Collection) -> [PossibleEffect] in
            switch key {
            case .fields: return ofOldName + FieldEffects(old: old, new: new, rights: rights).all
            // An index changes no answer.
            case .indexes: return []
            case .ttl: return ofFutureExpiries + ofRequestedExpiries(rights)
            case .writeConcern: return ofWriteConcern
            case .history: return ofHistory { $1.milliseconds < $0.milliseconds } + ofRemovedHistory
            case .historySize: return ofHistory { $1.bytes < $0.bytes && $1.milliseconds >= $0.milliseconds }
            case .access: return rights?.ofAccess ?? []
            case .owner: return rights?.ofOwner ?? []
            case .search: return ofSearch
            case .team: return rights?.ofTeam ?? []
            case .key: return ofKey
            case .limits: return rights?.ofLimits ?? []
            }
        }
    }

    private var ofOldName: [PossibleEffect] {
        guard old == nil else { return [] }
        return [
            new.effect(
                .reveals, "A new collection shows the records that are stored under its name",
                advice: "If they are of another collection, choose another name, or drop them first",
                tally: .ifAny { _ in 1 })
        ]
    }

    /// This holds for an empty collection too: the records that are written under a misplaced `ttl` keep their end.
    private var ofFutureExpiries: [PossibleEffect] {
        let formerLife: TimeToLive = (old == nil ? former?.timeToLive : old?.timeToLive) ?? .never
        guard let life = new.lifeMilliseconds, life < formerLife.length else { return [] }
        let end: Int64 = now + life
        let count: (UserRecord) -> Int = { ($0.expiresAtMilliseconds ?? .max) > end ? 1 : 0 }
        return [
            new.effect(
                .loses, "Each record that is written will expire by the new ttl, and go for good",
                advice: "Check that the ttl is meant for this collection. No undo brings an expired record back",
                counted: "stored records whose life a write shortens",
                tally: old == nil ? .ifAny(count) : .certain(count))
        ]
    }

    private func ofRequestedExpiries(_ rights: RightsEffects?) -> [PossibleEffect] {
        guard let old, old.timeToLive != nil else { return [] }
        guard new.timeToLive != nil else {
            return [
                new.effect(
                    .refuses, "Requests with ?ttl or expires_at will be refused",
                    advice: "If clients use them, declare ttl never instead")
            ]
        }
        guard (new.lifeMilliseconds ?? .max) > (old.lifeMilliseconds ?? .max),
            let callers = rights?.updatersWithoutDelete
        else { return [] }
        return [
            new.effect(
                .refuses, "An update whose ?ttl is below the new ttl needs the right to delete",
                advice: "Check that no such ?ttl comes from \(callers)")
        ]
    }

    private var ofWriteConcern: [PossibleEffect] {
        guard let old, let after = new.writeConcern, after != old.writeConcern, after != .count(1) else { return [] }
        switch (old.writeConcern, after) {
        case (.all?, .majority): return []
        case (.count(let had)?, .count(let has)) where has < had: return []
        default:
            return [
                new.effect(
                    .delays, "Each write will wait 5 s, and get 202, while too few replicas are in reach",
                    advice: "Check that no site has to write while it is cut off")
            ]
        }
    }

    private static let historyAdvice: String =
        "No undo reaches these versions any more. Only a backup from before the change has them"

    /// Those of the declaration, or of a history that ages out.
    private var formerHistory: HistoryLimits? { old?.layout.history ?? former?.history }

    private func ofHistory(shrinks: (HistoryLimits, HistoryLimits) -> Bool) -> [PossibleEffect] {
        guard let before = formerHistory, let after = new.layout.history, shrinks(before, after) else { return [] }
        return [lossOfVersions("The history beyond the new limit goes for good")]
    }

    private var ofRemovedHistory: [PossibleEffect] {
        guard new.layout.history == nil, formerHistory != nil else { return [] }
        if new.layout.erasesHistory { return [lossOfVersions("The whole history goes for good")] }
        guard old?.layout.history != nil else { return [] }
        return [
            new.effect(
                .hides, "The history is hidden, and ages out",
                advice: "To see it, declare history again in time. To erase it at once, set history to 0s"),
            new.effect(
                .refuses, "Requests for the history, the changes or an undo will be refused",
                advice: "Check that no client uses them"),
        ]
    }

    private func lossOfVersions(_ message: String) -> PossibleEffect {
        var loss: PossibleEffect = new.effect(.loses, message, advice: Self.historyAdvice)
        loss.effect.concernsStoredData = former?.history != nil
        return loss
    }

    private var ofSearch: [PossibleEffect] {
        let searched: [ArraySlice<UInt8>] = new.layout.searchedColumns.map(\.storedName)
        // Another effect tells of a field that goes, or changes its type.
        let lost: [CollectionLayout.Column] = (old?.layout.searchedColumns ?? []).filter {
            !searched.contains($0.storedName) && new.layout.fields.contains($0)
        }
        return lost.map { column in
            new.effect(
                .hides, field: column.name, "A search no longer finds the stored values of a field",
                advice: "If clients search for them, list the field in search",
                tally: .ifAny { $0[column.storedName] == .null ? 0 : 1 })
        }
    }

    /// Ids depend on neither the order nor the names of the key's fields.
    private var ofKey: [PossibleEffect] {
        func parts(_ declaration: CollectionDeclaration?) -> [ArraySlice<UInt8>: FieldType] {
            Dictionary(uniqueKeysWithValues: (declaration?.key ?? []).map { ($0.storedName, $0.type) })
        }
        let before: [ArraySlice<UInt8>: FieldType] = parts(old)
        let after: [ArraySlice<UInt8>: FieldType] = parts(new)
        guard before != after else { return [] }
        var effects: [PossibleEffect] = []
        if !before.isEmpty {
            effects.append(
                new.effect(
                    .widens, "The former unique key no longer holds, so a repeated create can make a second record",
                    advice: "Check the clients that count on a 409, or on the ids of that key"))
        }
        guard !after.isEmpty else { return effects }
        if old != nil {
            effects.append(
                new.effect(
                    .refuses, "Writes will be refused that choose an id, or repeat or change the new unique key",
                    advice: "Check that clients create by POST without an id, and leave these fields as they are"))
        }
        let foreignIDs = PossibleEffect(
            effect: .foreignIDs(new), tally: .ifAny { new.hasForeignID($0, after: old) ? 1 : 0 })
        return effects + [foreignIDs, duplicates]
    }

    private var duplicates: PossibleEffect {
        let key: [CollectionLayout.Column] = new.key
        let fields: [String] = key.map { "[\($0.name)]" }
        let advice: String =
            "Keep one record of each row of: SELECT group_concat(id) FROM [\(new.name)] "
            + "WHERE \(fields.joined(separator: " || ")) NOTNULL GROUP BY \(fields.joined(separator: ", ")) "
            + "HAVING count(*) > 1"
        var seen: Set<Int> = []
        var effect: PossibleEffect = new.effect(
            .mismatch, "Stored records share a unique key, so an import refuses their export", advice: advice,
            counted: "surplus records",
            tally: .ifAny { record in
                // Keys compare bytes, and Swift's strings do not.
                let values: [FieldValue] = key.map { FieldValue(record.content(of: $0)) }
                return values.contains(.null) || seen.insert(values.hashValue).inserted ? 0 : 1
            })
        effect.maxRecordCount = Self.maxKeyCount
        return effect
    }
}

extension CollectionDeclaration {
    /// `nil`: a write without `?ttl` gives its record no end.
    var lifeMilliseconds: Int64? { if case .milliseconds(let count)? = timeToLive { count } else { nil } }
}
