internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// A write of an import concerns the record with its id, or else the one with its key.
extension RecordWrite {
    /// Whether the write fails if only a record with another id has its key.
    var needsOwnRecord: Bool { action == .sync && uniqueKey?.selectsRecord == false }

    /// The record that the write would meet.
    func livingRow(in layout: CollectionLayout, on node: Node) async throws -> EncodedRow? {
        if let own = try await node.row(key) { return own }
        guard let values = uniqueKey?.values else { return nil }
        var query = RecordQuery(layout)
        query.columns = [.id]
        query.limit = 1
        for column in layout.fields {
            guard let value = values.first(where: { $0.name == column.storedName })?.value else { continue }
            query.conditions.append((column, .compare(.equal, column.content(of: value))))
        }
        guard case .string(let id)? = try await node.page(query).column(0).first,
            let holder = RowKey(collection: layout.name, id: id)
        else { return nil }
        if needsOwnRecord, holder != key { throw takenKey(by: holder) }
        return try await node.row(holder)
    }

    /// For an update whose key belongs to a record with another id.
    func takenKey(by holder: RowKey) -> Problem {
        Problem(
            status: .conflict,
            detail:
                "the row \(key.id.debugDescription) has the unique key of the record \(holder.id.debugDescription); "
                + "leave out the row's id to update that record, or delete that record first")
    }
}
