internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
public import Foundation
internal import NIOCore

/// For a collection that declares `history`. For any other these calls throw ``NodeError/Code/invalid``.
extension RecordCollection {
    /// A record as this node has shown it from some moment on.
    public struct Version: Sendable {
        /// Names this state of the record on every node.
        public let version: String
        /// When it was written.
        public let at: Date
        /// The name of the node that has written it.
        public let origin: String
        /// `nil` for a delete.
        public let record: Record?
    }

    /// A value that has lost to a write or a delete which had not seen it, or the assigned value of a counter on top of which
    /// unseen increments count.
    public struct Conflict: Sendable {
        /// The id of the record.
        public let id: String
        /// The declared name of the field.
        public let field: String
        /// The name of the node that has written the lost value.
        public let origin: String
        /// When it has written the value.
        public let at: Date
        fileprivate let values: (lost: FieldValue.Content, kept: FieldValue.Content)

        /// The value that has lost. Take an optional type if it may be `nil`.
        public func lost<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value {
            try RecordCoding.decode(type, from: values.lost)
        }

        /// The value that has won; `nil` if a delete has.
        public func kept<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value? {
            try RecordCoding.decode(Value?.self, from: values.kept)
        }
    }

    /// The latest versions of a record, the present one first. Throws ``NodeError/Code/notFound`` if there are none.
    public func history(of id: String, limit: Int = 100) async throws(NodeError) -> [Version] {
        var (all, cursor): ([Version], Int64?) = ([], nil)
        while all.count < limit {
            let page: (versions: [RecordVersion], next: Int64?) = try await node.versions(
                of: shape.rules.key(id), in: shape.rules.declaration, before: cursor, limit: limit - all.count)
            for version in page.versions {
                all.append(
                    Version(
                        version: version.name, at: Date(milliseconds: version.milliseconds),
                        origin: node.name(of: version.origin),
                        record: try version.record.map(decode)))
            }
            guard let next = page.next else { break }
            cursor = next
        }
        return all
    }

    /// Makes the record what it was at that time, by an ordinary write. Returns `nil` if there was none then.
    ///
    /// With `fields`, only these get the values that they had. That neither deletes the record nor brings it back, and
    /// returns `nil` if there is none now.
    ///
    /// Throws ``NodeError/Code/beyondHistory`` if the history of this node cannot tell, and ``NodeError/Code/invalid`` if
    /// `fields` is empty or has an undeclared name.
    @discardableResult
    public func undo(_ id: String, to time: Date, fields: [String]? = nil, concern: Node.WriteConcern? = nil)
        async throws(NodeError) -> Record?
    {
        try await undo(id, Self.target(at: time), fields, concern)
    }

    private static func target(at time: Date) -> Node.UndoTarget {
        let milliseconds: Double = (time.timeIntervalSince1970 * 1_000 + 0.001).rounded(.down)
        return .time(Int64(exactly: milliseconds) ?? (milliseconds > 0 ? .max : 0))
    }

    /// Restores a version that any node has listed, by an ordinary write. Returns `nil` if that is a delete.
    ///
    /// Throws ``NodeError/Code/beyondHistory`` if this node lacks the version, or if the record has expired with it.
    /// `fields` is as for ``undo(_:to:fields:concern:)``.
    @discardableResult
    public func undo(
        _ id: String, toVersion version: String, fields: [String]? = nil, concern: Node.WriteConcern? = nil
    )
        async throws(NodeError) -> Record?
    {
        try await undo(id, .version(version), fields, concern)
    }

    private func undo(_ id: String, _ target: Node.UndoTarget, _ fields: [String]?, _ concern: Node.WriteConcern?)
        async throws(NodeError) -> Record?
    {
        var call = CallDescription(name: "undo", collection: shape.name, id: id, version: target.text)
        if let fields { call.body.append("fields", .array(fields.map(JSONValue.string))) }
        if let replay = try await replay(of: call, concern) {
            guard let record = replay.first?.row?.record else { return nil }
            return try decode(record)
        }
        _ = try await node.catchUp(on: shape.rules.declaration.name)
        let key: RowKey = try shape.rules.key(id)
        guard
            var undo = try await node.planUndo(of: key, to: target, fields: fields, by: shape.rules).plan
                ?? idempotencyKey.map({ _ in shape.rules.idleUndo(of: key) })
        else { return nil }
        undo.call = call
        do throws(NodeError) {
            let outcomes: [RecordOutcome] = try await node.commit(
                [undo], concerns(concern), key: idempotencyKey, isBatch: false)
            guard let record = outcomes.first?.row?.record else { return nil }
            return try decode(record)
        } catch {
            if error.code == .notFound, error.tooFewReplicaCount == nil { return nil }
            throw error
        }
    }

    /// The latest conflicts of the collection, or of one record. They are the same on every node.
    ///
    /// A conflict is listed for as long as the collection's history, or else for a week, and never for longer than its
    /// time to live.
    public func conflicts(of id: String? = nil, limit: Int = 100) async throws(NodeError) -> [Conflict] {
        var (pages, all): (ConflictPages, [Conflict]) = (ConflictPages(of: [shape.rules.declaration], id: id), [])
        while all.count < limit, !pages.isAtEnd {
            all += try await pages.next(upTo: limit - all.count, from: node).map { conflict, column in
                Conflict(
                    id: conflict.key.id, field: column.name, origin: node.name(of: conflict.stamp.origin),
                    at: Date(milliseconds: conflict.stamp.time.milliseconds),
                    values: (column.content(of: conflict.lost), conflict.kept.content(as: column.type)))
            }
        }
        return all
    }

    /// Takes the conflicts of a record off the list of every node; with `field`, only those of that field.
    public func dismissConflicts(of id: String, field: String? = nil) async throws(NodeError) {
        try await node.dismissConflicts(of: id, field: field, in: shape.rules)
    }
}
