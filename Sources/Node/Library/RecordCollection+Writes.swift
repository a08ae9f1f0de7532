internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore

extension RecordCollection {
    private static var maximumAttempts: Int { 1_000 }

    /// Writes a new record, and returns it as it is stored. Without an id it gets a UUIDv7.
    ///
    /// Throws ``NodeError/Code/alreadyExists`` if this node has a record with the id.
    @discardableResult
    public func create(_ record: Record, expires: Node.Expiry? = nil, concern: Node.WriteConcern? = nil)
        async throws(NodeError) -> Record
    {
        let place: (key: String, index: Int)? = idempotencyKey.map { ($0, 0) }
        return try await write(plan(.create, record, expires: expires, ifVersion: nil, keyedAt: place), concern)
    }

    /// Creates the record, or writes those properties of the type that differ from the stored record. A field that the
    /// type lacks stays as it is, and so does a counter that is `nil`.
    ///
    /// Throws ``NodeError/Code/versionRequired`` if it would change a counter of an existing record without `ifVersion`.
    ///
    /// A value may break a rule of the declaration if the stored record has it already.
    @discardableResult
    public func put(
        _ record: Record, expires: Node.Expiry? = nil, ifVersion version: String? = nil,
        concern: Node.WriteConcern? = nil
    ) async throws(NodeError) -> Record {
        try await write(plan(.put, record, expires: expires, ifVersion: version), concern)
    }

    /// Writes only these fields; `nil` clears one. Writes of other nodes to other fields stay.
    ///
    /// Throws ``NodeError/Code/notFound`` if there is no such record.
    @discardableResult
    public func update(
        _ id: String, set fields: [String: (any Encodable & Sendable)?], expires: Node.Expiry? = nil,
        ifVersion version: String? = nil, concern: Node.WriteConcern? = nil
    ) async throws(NodeError) -> Record {
        try await write(
            shape.write(.patch, id: id, shape.body(setting: fields), expires: expires, ifVersion: version), concern)
    }

    /// Writes these fields, and creates the record with them and the defaults if there is none.
    @discardableResult
    public func upsert(
        _ id: String, set fields: [String: (any Encodable & Sendable)?], expires: Node.Expiry? = nil,
        concern: Node.WriteConcern? = nil
    ) async throws(NodeError) -> Record {
        try await write(
            shape.write(.upsert, id: id, shape.body(setting: fields), expires: expires, ifVersion: nil), concern)
    }

    /// Reads the record, and writes the fields that `change` has changed. If this node takes another write to the record
    /// in between, `change` runs again, up to 1,000 times. A counter changes by the difference, as an increment.
    ///
    /// Throws ``NodeError/Code/notFound`` if there is no such record.
    @discardableResult
    public func update(
        _ id: String, expires: Node.Expiry? = nil, concern: Node.WriteConcern? = nil, _ change: (inout Record) -> Void
    ) async throws(NodeError) -> Record {
        let result: Result<Record, Never> = try await modify(id, expires: expires, concern: concern) {
            .success(change(&$0))
        }
        return result.get()
    }

    /// The same with a `change` that may throw. Then nothing is written, and the call throws that error. Any other error
    /// is a ``NodeError``.
    @discardableResult
    public func update(
        _ id: String, expires: Node.Expiry? = nil, concern: Node.WriteConcern? = nil,
        _ change: (inout Record) throws -> Void
    ) async throws -> Record {
        let result: Result<Record, any Error> = try await modify(id, expires: expires, concern: concern) { record in
            Result { try change(&record) }
        }
        return try result.get()
    }

    /// Returns the failure of `change`, so that it is never taken for an error of the write.
    private func modify<Failure: Error>(
        _ id: String, expires: Node.Expiry?, concern: Node.WriteConcern?,
        _ change: (inout Record) -> Result<Void, Failure>
    ) async throws(NodeError) -> Result<Record, Failure> {
        // A repeat reads another version, and may compute other values, or none.
        let call = CallDescription(name: "modify", collection: shape.name, id: id, expires: expires)
        if let replay = try await replay(of: call, concern) { return .success(try decode(written: replay)) }
        for _ in 0..<Self.maximumAttempts {
            guard !Task.isCancelled else { throw .cancelled }
            guard let entry = try await entry(id) else { throw .noSuchRecord }
            var record: Record = entry.record
            // Before the change, since the record may be a class.
            let old: JSONObject = try shape.body(of: record)
            if case .failure(let error) = change(&record) { return .failure(error) }
            let new: JSONObject = try shape.body(of: record)
            let cleared: [(String, JSONValue)] = old.pairs.filter { new[$0.name] == nil }.map { ($0.name, .null) }
            let changed: JSONObject = JSONObject(
                cleared
                    + new.pairs.filter { old[$0.name] != $0.value }.map { name, value in
                        guard shape.column(name)?.kind == .counter, let before = old.integer(name),
                            let after = new.integer(name),
                            case (let amount, false) = after.subtractingReportingOverflow(before)
                        else { return (name, value) }
                        return (name, ["$add": .integer(amount)])
                    })
            do throws(NodeError) {
                var plan: WritePlan = try shape.write(
                    .patch, id: id, changed, expires: expires, ifVersion: entry.version)
                plan.call = call
                return .success(try await write(plan, concern, isRetried: true))
            } catch {
                guard error.code == .versionMismatch else { throw error }
            }
        }
        throw NodeError(.versionMismatch, "other writes have changed the record \(Self.maximumAttempts) times in a row")
    }

    /// Returns whether there was such a record. It waits for its concern in both cases, so it can be repeated after
    /// ``NodeError/Code/tooFewReplicas``.
    @discardableResult
    public func delete(_ id: String, ifVersion version: String? = nil, concern: Node.WriteConcern? = nil)
        async throws(NodeError) -> Bool
    {
        guard RowKey(collection: shape.name, id: id) != nil else { return false }
        let write: WritePlan = try shape.write(.delete, id: id, JSONObject(), expires: nil, ifVersion: version)
        do throws(NodeError) {
            _ = try await node.commit([write], concerns(concern), key: idempotencyKey, isBatch: false)
            return true
        } catch {
            guard error.code == .notFound else { throw error }
            if let count = error.tooFewReplicaCount {
                throw version == nil ? .tooFewReplicas(count) : .otherVersion.unconfirmed(replicaCount: count)
            }
            guard version == nil else { throw .otherVersion }
            return false
        }
    }

    /// The write of a whole record. Throws `invalid` also if the type could not read the record back.
    ///
    /// - Parameter place: the key of the transaction, and the write's index in it. A new id follows from them at once,
    ///   since a batch tells it before it is complete.
    func plan(
        _ action: RecordWrite.Action, _ record: Record, expires: Node.Expiry?, ifVersion version: String?,
        keyedAt place: (key: String, index: Int)? = nil
    ) throws(NodeError) -> WritePlan {
        let body: JSONObject = try shape.body(of: record)
        let kept: [String] = action == .put ? shape.fields(unknownTo: Record.self, with: body) : []
        func plan(id: String?) throws(NodeError) -> WritePlan {
            try shape.write(action, id: id, body, expires: expires, ifVersion: version, keeping: kept)
        }
        var planned: WritePlan = try plan(id: nil)
        if let place, let call = planned.call, planned.draft.hasGeneratedID {
            let id: String = try CallDescription.key(place.key, for: [call]).recordID(at: place.index)
            planned = try plan(id: id)
        }
        do throws(NodeError) {
            _ = try decode(shape.preview(of: body, id: planned.draft.key.id))
            return planned
        } catch {
            // The id of the type may be a `UUID`, which Foundation writes in upper case.
            let id: String = planned.draft.key.id.uppercased()
            guard (body["id"] ?? .null) == .null, (try? decode(shape.preview(of: body, id: id))) != nil else {
                throw NodeError(.invalid, "nothing is written, since \(error)")
            }
            return try plan(id: id)
        }
    }

    func concerns(_ given: Node.WriteConcern?) -> [WriteConcern] {
        (given?.rule ?? shape.rules.declaration.writeConcern).map { [$0] } ?? []
    }

    func write(_ write: WritePlan, _ concern: Node.WriteConcern?, isRetried: Bool = false)
        async throws(NodeError) -> Record
    {
        let outcomes: [RecordOutcome] = try await node.commit(
            [write], concerns(concern), key: idempotencyKey, isBatch: false, isRetried: isRetried)
        return try decode(written: outcomes)
    }

    private func decode(written outcomes: [RecordOutcome]) throws(NodeError) -> Record {
        guard let record = outcomes.first?.row?.record else {
            throw NodeError(.notFound, "an earlier call with this key has made the write, and the record is gone")
        }
        return try decode(record)
    }
}
