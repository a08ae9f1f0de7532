internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore

/// The values of a record that show it to a confined reader, in its collection or in one view.
struct ReadFilter {
    /// Any of these values suffices. The names are stored ones.
    private var tests: [(name: ArraySlice<UInt8>, values: [FieldValue])] = []

    /// `reach`: the caller's right to read `source`, which is the collection itself or a view. `nil`: no field decides.
    init?(_ reach: Reach, of source: CollectionDeclaration, over collection: String) {
        guard case .confined(let owner, let teams) = reach else { return nil }
        let own: [FieldValue] = owner.map { [$0] } ?? []
        for (column, values) in [(source.owner, own), (source.team?.column, teams)] {
            guard let column else { continue }
            let names: [ArraySlice<UInt8>] =
                source.layout.view?.fields(of: collection, behind: column) ?? [column.storedName]
            for name in names { tests.append((name, values)) }
        }
        if tests.isEmpty { return nil }
    }

    /// Those of the views that show the caller a part of a collection. None if it reads the whole collection anyway.
    static func ofViews(_ views: [CollectionDeclaration], over collection: String, for caller: Caller, _ rights: Rights)
        -> [ReadFilter]
    {
        guard caller.claim != nil, rights.read != .all else { return [] }
        return views.compactMap { ReadFilter(Rights(caller, $0).read, of: $0, over: collection) }
    }

    /// The stored names of the fields that decide what the reader sees.
    var names: [ArraySlice<UInt8>] { tests.map { $0.name } }

    /// The fields that the write gives a value of the reader's. Each may show another row of a view.
    func fields(claimedBy write: RecordWrite, over record: UserRecord?) -> [ArraySlice<UInt8>] {
        tests.filter { test in
            !test.values.contains(record?[test.name] ?? .null)
                && write.changes.values.contains { $0.name == test.name && test.values.contains($0.value) }
        }.map { $0.name }
    }
}
