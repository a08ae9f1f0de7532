public import struct Foundation.Date
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore

extension Node {
    /// A declared collection, whose records are values of a `Codable` type. It can be made before the node runs.
    ///
    /// The properties of the type are `id` and declared fields. `createdAt` and `expiresAt` may be among them.
    public func collection<Record: Codable & Sendable>(_ name: String, of type: Record.Type = Record.self)
        throws(NodeError) -> RecordCollection<Record>
    {
        if let shape = shapes.value[name] { return RecordCollection(node: self, sharedShape: shape) }
        guard let declaration = configuration.collections.first(where: { $0.name == name }) else {
            let names: String = configuration.collections.map(\.name).joined(separator: ", ")
            throw NodeError(
                .configuration,
                "the configuration declares no collection \(name.debugDescription), but \(names.isEmpty ? "none" : names)"
            )
        }
        let shape = LockedBox(CollectionShape(declaration, clock: clock))
        shapes.update { $0[name] = $0[name] ?? shape }
        return RecordCollection(node: self, sharedShape: shapes.value[name] ?? shape)
    }

    /// Lets the program's collections go by the declarations that the start has taken, if it has kept former ones.
    func reshapeCollections() {
        guard keptDeclarations != nil else { return }
        for declaration in keeper.ofTables.collections {
            let shape = CollectionShape(declaration, clock: clock)
            shapes.update { shapes in
                shapes[declaration.name]?.value = shape
                shapes[declaration.name] = shapes[declaration.name] ?? LockedBox(shape)
            }
        }
    }
}

/// The records of one collection on one node. Get it from ``Node/collection(_:of:)``.
///
/// Reads show this node's data. A write returns when it is on this node's disk, and then spreads. All calls throw
/// ``NodeError/Code/notReady`` until the node is ready.
///
/// Each write, an update too, gives the record the expiry of the collection anew, unless its `expires` says otherwise. A
/// property `expiresAt` may be `nil`, the stored end, which a put then does not shorten, or a later one, which it sets. Any other
/// is ``NodeError/Code/invalid``, and so is a `createdAt` that differs from the stored one.
///
/// `concern` overrides that of the collection. `ifVersion` is that of an
/// ``Entry``, and this node alone compares it: another node may take a write over the same version at the same time.
public struct RecordCollection<Record: Codable & Sendable>: Sendable {
    /// A record, and what the node knows about it.
    public struct Entry: Sendable {
        /// The record.
        public let record: Record
        /// For `ifVersion`. It is the same on every node that has this version, and declares the same fields.
        public let version: String
        /// `nil`: the record does not expire.
        public let expiresAt: Date?
    }

    /// A part of a list, of one moment.
    public struct Page: Sendable {
        /// Fewer than the limit if they have over 8 MiB.
        public let records: [Record]
        /// The cursor of the next page, for any node; `nil`: no record follows.
        public let next: String?
    }

    let node: Node
    /// A program may ask for a collection before the node's start has settled its declaration.
    let sharedShape: LockedBox<CollectionShape>
    /// See ``withIdempotencyKey(_:)``.
    var idempotencyKey: String?

    var shape: CollectionShape { sharedShape.value }

    /// `nil`: there is no such record, or it has expired.
    public func get(_ id: String) async throws(NodeError) -> Record? {
        guard let record = try await row(id)?.record else { return nil }
        return try decode(record)
    }

    /// The same with the record's version and expiry.
    public func entry(_ id: String) async throws(NodeError) -> Entry? {
        guard let row = try await row(id), let record = row.record else { return nil }
        return Entry(
            record: try decode(record), version: shape.rules.version(of: row),
            expiresAt: record.expiresAtMilliseconds.map(Date.init(milliseconds:)))
    }

    /// The number of records that meet all conditions.
    public func count(where conditions: [Node.Condition] = []) async throws(NodeError) -> Int {
        try await node.count(completed(shape.selection(conditions)).query)
    }

    /// Up to `limit` records that meet all conditions, at most 1,000. The default order is that of the ids.
    public func page(
        where conditions: [Node.Condition] = [], sortedBy order: [Node.SortKey] = [], limit: Int = 100,
        after cursor: String? = nil
    ) async throws(NodeError) -> Page {
        _ = try node.servingStore
        return try await page(of: shape.selection(conditions, order: order, limit: limit, cursor: cursor))
    }

    /// The same by page numbers: the page begins behind the first `offset` records.
    public func page(
        where conditions: [Node.Condition] = [], sortedBy order: [Node.SortKey] = [], limit: Int = 100, offset: Int
    ) async throws(NodeError) -> Page {
        try await page(of: shape.selection(conditions, order: order, limit: limit, offset: offset))
    }

    private func page(of chosen: RecordSelection) async throws(NodeError) -> Page {
        var selection: RecordSelection = try await completed(chosen)
        try await node.completeCursor(of: &selection)
        var query: RecordQuery = selection.query
        query.maxBytes = RecordSelection.maximumPageBytes
        let page: RecordQuery.Page = try await node.page(query)
        return Page(records: try page.rows.map(decode), next: page.next.map(RecordSelection.text(ofCursor:)))
    }

    /// All records that meet all conditions, each once. A list of any length takes little memory. In the order of the ids
    /// it is read while you iterate. In any other order it is of one moment, and waits in a temporary file.
    public func records(where conditions: [Node.Condition] = [], sortedBy order: [Node.SortKey] = []) -> Records {
        Records(collection: self, conditions: conditions, order: order)
    }

    /// Every later change of the records that meet all conditions, whichever node has made it. Changes are collected from
    /// this call on, and the sequence ends when the node stops.
    ///
    /// - Parameters:
    ///   - conditions: a record that meets them no longer comes as ``Change/left(_:)``.
    ///   - withSnapshot: begins with ``Change/reset``, so that you can keep an exact copy.
    public func changes(where conditions: [Node.Condition] = [], withSnapshot: Bool = false) -> Changes {
        Changes(self, conditions: conditions, withSnapshot: withSnapshot)
    }

    /// The references in which the selection names records.
    func references(in selection: RecordSelection) -> [Reference] {
        let source: CollectionDeclaration = shape.rules.declaration
        return source.fields.compactMap { field -> Reference? in
            guard let name = field.references, !selection.namedValues(of: field.column).isEmpty,
                let target = node.declarations.collections.first(where: { $0.name == name })
            else { return nil }
            return Reference(field.column, of: source, to: target, readable: RecordSelection(target.layout))
        }
    }

    /// See `Node.completeReferences`.
    func completed(_ chosen: RecordSelection) async throws(NodeError) -> RecordSelection {
        var selection: RecordSelection = chosen
        try await node.completeReferences(references(in: chosen), of: &selection)
        return selection
    }

    func decode(_ values: [FieldValue.Content]) throws(NodeError) -> Record {
        try RecordDecoder.decode(values, of: shape)
    }

    func decode(_ record: UserRecord) throws(NodeError) -> Record { try decode(shape.values(of: record)) }

    private func row(_ id: String) async throws(NodeError) -> EncodedRow? {
        guard let key = RowKey(collection: shape.name, id: id) else { return nil }
        return try await node.row(key)
    }
}

extension RecordCollection.Entry: Equatable where Record: Equatable {}
