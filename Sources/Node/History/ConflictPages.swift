internal import ACSAPIValues
package import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore

/// The conflicts of some collections, page by page: by collection, and the latest first.
package struct ConflictPages: Sendable {
    /// A conflict, and the declared field that it concerns.
    package typealias Found = (conflict: Conflict, column: CollectionLayout.Column)

    private static let readBytes: Int = 64 << 10

    /// The id of the last conflict that was handed out. It holds on every node.
    package private(set) var cursor: String
    /// The id of the last one that was looked at.
    private var place: String
    /// Those that are not read to their end, in the order of their conflicts' ids.
    private var layouts: ArraySlice<CollectionLayout>
    private let recordID: String?
    private let isShown: @Sendable (Conflict) async throws(NodeError) -> Bool

    /// `id`: only the conflicts of the records with this id. `isShown` chooses among them.
    package init(
        of declarations: [CollectionDeclaration], id: String? = nil, after cursor: String? = nil,
        isShown: @escaping @Sendable (Conflict) async throws(NodeError) -> Bool = { _ in true }
    ) {
        (place, self.isShown) = (cursor ?? "", isShown)
        layouts = ArraySlice(
            declarations.map(\.layout).sorted { Conflict.idPrefix(of: $0.name) < Conflict.idPrefix(of: $1.name) })
        (self.cursor, recordID) = (cursor ?? "", id)
    }

    /// Whether no conflict follows.
    package var isAtEnd: Bool { layouts.isEmpty }

    /// `limit` conflicts, unless they end or fill a page before. Those of undeclared and of automatic fields are left out.
    package mutating func next(upTo limit: Int, from node: Node) async throws(NodeError) -> [Found] {
        var (page, bytes): ([Found], Int) = ([], 0)
        while let layout = layouts.first {
            let items: [Item] = try await ownRecords(in: layout.name, from: node)
            if items.isEmpty { layouts.removeFirst() }
            for item in items {
                var stored: Conflict? = item.record.flatMap(Conflict.init)
                stored?.bindOwnership(owner: layout.owner, team: layout.team)
                if let conflict = stored,
                    let column = layout.fields.first(where: { $0.storedName == conflict.field }),
                    !layout.automatic.contains(conflict.field), try await isShown(conflict)
                {
                    guard page.count < limit, bytes < RecordSelection.maximumPageBytes else { return page }
                    page.append((conflict, column))
                    (cursor, bytes) = (item.key.id, bytes + item.byteCount)
                }
                place = item.key.id
            }
        }
        return page
    }

    /// The next own records of a collection's conflicts. Empty at the end.
    private func ownRecords(in collection: String, from node: Node) async throws(NodeError) -> [Item] {
        let prefix: String = Conflict.idPrefix(of: collection)
        let last: String = max(place, prefix)
        guard let recordID else {
            return try await node.records(of: Conflict.collection, after: last, maxBytes: Self.readBytes)
                .filter { $0.key.id.hasPrefix(prefix) }
        }
        guard let key = RowKey(collection: collection, id: recordID) else { return [] }
        let store: Store = try node.servingStore
        let lastKey = RowKey(.record, ByteString("\(Conflict.collection)/\(last)"))
        do { return try await store.conflicts(of: key, after: lastKey, maxBytes: Self.readBytes) } catch {
            throw NodeError(error)
        }
    }
}

extension Node {
    /// Spares the first request for a record's conflicts the reading of all. After a failure, that request reads the rest.
    func prepareConflicts(in store: Store) async {
        if !declarations.collections.isEmpty { try? await store.indexConflicts() }
    }

    /// Takes the conflicts of one record off the list of every node; with `field`, only those of that field.
    /// `isShown` chooses among them.
    package func dismissConflicts(
        of id: String, field: String?, in rules: RecordRules,
        where isShown: @escaping @Sendable (Conflict) -> Bool = { _ in true }
    )
        async throws(NodeError)
    {
        if let field, !rules.declaration.fields.contains(where: { $0.name == field }) {
            throw NodeError(faults: [RequestFault(message: "expected a declared field", location: "body.field")])
        }
        var pages: ConflictPages = ConflictPages(of: [rules.declaration], id: id) { isShown($0) }
        while !pages.isAtEnd {
            let found: [ConflictPages.Found] = try await pages.next(upTo: RecordRules.maximumBatchCount, from: self)
            let chosen: [ConflictPages.Found] = found.filter { field == nil || $0.column.name == field }
            _ = try await writeLocally(each: chosen.map(\.conflict.dismissal), by: rules)
        }
    }
}
