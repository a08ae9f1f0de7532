internal import ACSAPIValues
internal import ACSReplicatedData
package import ACSStore

extension CollectionsFile {
    /// What a reload or a start takes of this file. Each key whose change would destroy stored data keeps its former
    /// value. `kept` has a clause for each such key.
    package func keepingData(of former: [String: FormerCollection]) -> (file: CollectionsFile, kept: [String]) {
        var kept: [String] = []
        let safe: [CollectionDeclaration] = collections.map { wanted in
            guard let old = former[wanted.name] else { return wanted }
            var collection: CollectionDeclaration = wanted
            let clauses: [String] =
                collection.keepTimeToLive(of: old) + collection.keepHistory(of: old) + collection.keepFields(of: old)
            kept += clauses.map { "\(wanted.name) \($0)" }
            return collection
        }
        guard !kept.isEmpty else { return (self, []) }
        // The reader derives the layouts and the views anew. A view that needs a new type does without its data for now.
        let text: String = CollectionsFile(collections: safe, views: views).text
        let read: CollectionsFile = Self.readablePart(of: text).file
        let all: [CollectionDeclaration] = safe.map { each in read.collections.first { $0.name == each.name } ?? each }
        return (CollectionsFile(collections: all, views: read.views), kept)
    }
}

extension CollectionDeclaration {
    /// A former declaration without `ttl` goes on as `never`, so that the table has `expires_at` as declared.
    fileprivate mutating func keepTimeToLive(of old: FormerCollection) -> [String] {
        guard let new = timeToLive, let former = old.timeToLive, new.length < former.length else { return [] }
        timeToLive = former
        return ["keeps the ttl \(former.durationText) instead of \(new.durationText)"]
    }

    fileprivate mutating func keepHistory(of old: FormerCollection) -> [String] {
        guard let new = layout.history, let former = old.history else { return [] }
        layout.history = HistoryLimits(
            milliseconds: max(new.milliseconds, former.milliseconds), bytes: max(new.bytes, former.bytes))
        var clauses: [String] = []
        if new.milliseconds < former.milliseconds {
            let ages: [String] = [former, new].map { TimeToLive.milliseconds($0.milliseconds).durationText }
            clauses.append("keeps the history \(ages[0]) instead of \(ages[1])")
        }
        if new.bytes < former.bytes {
            clauses.append("keeps the history_size \(former.bytes >> 20)MiB instead of \(new.bytes >> 20)MiB")
        }
        return clauses
    }

    /// Any other change of a type only hides values. While values are hidden, `json` may be the way back to their type.
    fileprivate mutating func keepFields(of old: FormerCollection) -> [String] {
        var clauses: [String] = []
        for (index, field) in fields.enumerated() {
            let stored: ArraySlice<UInt8> = field.column.storedName
            guard let former = old.fields.first(where: { $0.storedName == stored }) else { continue }
            if field.isAutomatic, old.automatic?.contains(stored) == false {
                fields[index].isAutomatic = false
                clauses.append("keeps the field \(field.name) without auto")
            } else if field.typeName == "json", former.kind != .plain, !old.hasMistypedValues,
                let column = CollectionLayout.Column(
                    field.name, former.type, storedAs: String(decoding: stored, as: UTF8.self), kind: former.kind)
            {
                fields[index] = FieldDeclaration(column: column, writers: field.writers)
                clauses.append("keeps the field \(field.name) as a \(former.kind.rawValue) instead of json")
            }
        }
        return clauses
    }
}

extension TimeToLive {
    fileprivate var durationText: String { self == .never ? "never" : CollectionsFile.duration(json.yaml) }
}
