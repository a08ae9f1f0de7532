internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore

extension Node {
    /// Up to 1,000 writes to any collections, for ``Node/write(_:concern:)``. Each call checks its record at once, and
    /// has the parameters of its like in ``RecordCollection``.
    public struct Batch: Sendable {
        fileprivate var writes: [WritePlan] = []
        fileprivate var concerns: Set<ACSReplication.WriteConcern> = []
        fileprivate var idempotencyKey: String?

        /// A batch without writes.
        public init() {}

        /// A batch that counts once however often you write it, on whichever node. A batch with the same key and the same
        /// calls is a repeat too, and its new records have the same ids. See ``RecordCollection/withIdempotencyKey(_:)``.
        public init(idempotencyKey: String) { self.idempotencyKey = idempotencyKey }

        /// Adds a create, and returns the id that the record will have.
        @discardableResult
        public mutating func create<Record>(
            _ record: Record, in collection: RecordCollection<Record>, expires: Expiry? = nil
        ) throws(NodeError) -> String {
            let planned: WritePlan = try collection.plan(
                .create, record, expires: expires, ifVersion: nil, keyedAt: idempotencyKey.map { ($0, writes.count) })
            try add(planned, to: collection)
            return planned.draft.key.id
        }

        /// Adds a put. A value that breaks a rule fails the batch when it is written, unless the stored record has it already.
        public mutating func put<Record>(
            _ record: Record, in collection: RecordCollection<Record>, expires: Expiry? = nil,
            ifVersion version: String? = nil
        ) throws(NodeError) {
            try add(collection.plan(.put, record, expires: expires, ifVersion: version), to: collection)
        }

        /// Adds an update.
        public mutating func update<Record>(
            _ id: String, in collection: RecordCollection<Record>, set fields: [String: (any Encodable & Sendable)?],
            expires: Expiry? = nil, ifVersion version: String? = nil
        ) throws(NodeError) {
            let shape: CollectionShape = collection.shape
            try add(
                shape.write(.patch, id: id, shape.body(setting: fields), expires: expires, ifVersion: version),
                to: collection)
        }

        /// Adds an update that creates the record if there is none.
        public mutating func upsert<Record>(
            _ id: String, in collection: RecordCollection<Record>, set fields: [String: (any Encodable & Sendable)?],
            expires: Expiry? = nil
        ) throws(NodeError) {
            let shape: CollectionShape = collection.shape
            try add(
                shape.write(.upsert, id: id, shape.body(setting: fields), expires: expires, ifVersion: nil),
                to: collection)
        }

        /// Adds a delete. The batch fails if there is no such record.
        public mutating func delete<Record>(
            _ id: String, in collection: RecordCollection<Record>, ifVersion version: String? = nil
        ) throws(NodeError) {
            let shape: CollectionShape = collection.shape
            try add(shape.write(.delete, id: id, JSONObject(), expires: nil, ifVersion: version), to: collection)
        }

        private mutating func add<Record>(_ write: WritePlan, to collection: RecordCollection<Record>) throws(NodeError)
        {
            guard collection.idempotencyKey == nil else {
                throw NodeError(.invalid, "a write in a batch takes no key; use Batch(idempotencyKey:)")
            }
            guard writes.count < RecordRules.maximumBatchCount else {
                throw NodeError(.tooLarge, "a batch has at most \(RecordRules.maximumBatchCount) writes")
            }
            writes.append(write)
            writes[writes.count - 1].draft.isInBatch = true
            if let concern = collection.shape.rules.declaration.writeConcern { concerns.insert(concern) }
        }
    }

    /// Carries out a batch in one transaction of this node. Other nodes may see a part of it for a moment.
    ///
    /// If a write fails, nothing is written, and ``NodeError/batchIndex`` names it.
    public func write(_ batch: Batch, concern: WriteConcern? = nil) async throws(NodeError) {
        guard !batch.writes.isEmpty else { return }
        _ = try await commit(
            batch.writes, concern.map { [$0.rule] } ?? Array(batch.concerns), key: batch.idempotencyKey, isBatch: true)
    }

    /// Waits for the replicas of the concerns, and then throws the first failure.
    ///
    /// - Parameter isRetried: the caller tries again after a `versionMismatch`, so that one needs no replicas.
    func commit(
        _ planned: [WritePlan], _ concerns: [ACSReplication.WriteConcern], key text: String?, isBatch: Bool,
        isRetried: Bool = false
    )
        async throws(NodeError) -> [RecordOutcome]
    {
        let writes: [RecordWrite] = planned.map(\.write)
        let key: IdempotencyKey? =
            if let text { try CallDescription.key(text, for: planned.compactMap(\.call)) } else { nil }
        let written: Unconfirmed<[RecordOutcome]> = try await write(writes, orReplay: key, concerns) { outcomes in
            let error: NodeError? = Self.refusal(in: outcomes, of: planned, isRetried: isRetried)
            return isBatch ? error?.inBatch(at: outcomes.count - 1) : error
        }
        let (outcomes, end): ([RecordOutcome], Wait.End) = await confirmWithoutToken(written, concerns)
        for (index, outcome) in outcomes.enumerated() {
            let failure: NodeError? =
                switch outcome {
                case .created, .updated, .unchanged, .deleted, .rejected, .replayed: nil
                case .exists(let row) where row.key != writes[index].key:
                    NodeError(.alreadyExists, "a record with this unique key already exists")
                case .exists: NodeError(.alreadyExists, "a record with this id already exists")
                case .missing: .noSuchRecord
                case .refused: .otherVersion
                }
            guard let failure = end.cause == .met ? failure : failure?.unconfirmed(replicaCount: end.replicaCount)
            else { continue }
            throw isBatch ? failure.inBatch(at: index) : failure
        }
        guard end.cause == .met else { throw .tooFewReplicas(end.replicaCount) }
        return outcomes
    }

    /// The failure of a transaction if it needs no replicas. Only a final mismatch of versions may be the echo of an earlier
    /// write, whose replicas are then awaited.
    private static func refusal(in outcomes: [RecordOutcome], of planned: [WritePlan], isRetried: Bool) -> NodeError? {
        if case .rejected(let rejection)? = outcomes.last {
            return planned[outcomes.count - 1].rules.error(for: rejection)
        }
        guard case .refused(let refusal)? = outcomes.last, let error = refusal.error as? NodeError else { return nil }
        let mayBeEcho: Bool = error.code == .versionMismatch && !isRetried
        return mayBeEcho ? nil : error
    }

    /// A full disk refuses no repeat.
    private func write(
        _ writes: [RecordWrite], orReplay key: IdempotencyKey?, _ concerns: [ACSReplication.WriteConcern],
        refusal: ([RecordOutcome]) -> NodeError?
    ) async throws(NodeError) -> Unconfirmed<[RecordOutcome]> {
        do {
            return try await write(
                writes, .atomic, key: key, expecting: concerns.isEmpty ? nil : concerns, refusal: refusal)
        } catch {
            guard let key, case .diskFull? = error.storeError else { throw error }
            guard let known = try? await replay(of: key, if: { !$0.isEmpty }) else { throw error }
            return try known.map { (outcomes) throws(NodeError) in
                if let error = NodeError(ofKeyIn: outcomes) { throw error }
                return outcomes
            }
        }
    }
}
