internal import Transport

/// A write of one record, as a client asks for it. The caller has judged the values by the declaration.
package struct RecordWrite: Sendable {
    /// What happens to a record that exists, and to one that does not.
    package enum Action: Sendable {
        /// Creates the record, and fails if it exists.
        case create
        /// Creates the record, or writes the fields.
        case put
        /// Creates the record, or writes those fields that differ.
        case sync
        /// Writes the fields, and fails if the record is missing.
        case patch
        /// Writes the fields, or creates the record with them and the defaults.
        case upsert
        /// Makes the record have these values and no others, and this `createdAtMilliseconds`.
        case restore
        /// Begins a new life with the values that the record shows, and so without entries.
        case compact
        case delete

        /// Whether the write makes a record if it finds none.
        var mayCreate: Bool { self != .patch && self != .delete && self != .compact }
    }

    /// How the writes of one transaction depend on each other.
    package enum Mode: Sendable {
        /// The outcomes end at the first failure, and nothing that readers see is written then. All writes get one stamp.
        case atomic
        /// The same outcomes, and nothing is written in any case.
        case dryRun
        /// A failure concerns only its own write. The outcomes end early beyond `maxTouchedBytes`.
        case separate
    }

    /// When an update applies `timeToLive`. A create always does.
    package enum Renewal: Sendable {
        case always
        /// Unless the record would then end earlier.
        case unlessEarlier
        case never
    }

    /// A value under the stored name of its field.
    package typealias Value = (name: ArraySlice<UInt8>, value: FieldValue)

    /// A field that a write leaves empty by choice. `isFirm`: the choice is against a default. It then beats that of a
    /// concurrent create, and is worth an update which changes nothing else.
    package typealias Emptied = (name: ArraySlice<UInt8>, isFirm: Bool)

    /// A small write to a large record holds all of it. So writes that come together may touch records of this size, and
    /// one more. Beyond it they fail with `tooLarge`.
    package static let maxTouchedBytes = 16 << 20

    package var key: RowKey
    /// The client has named no id. With an `IdempotencyKey`, the record gets the id that follows from that.
    package var hasGeneratedID: Bool = false
    /// The team that the caller's token has filled in. Such an id also follows from this, since a repeat with another
    /// token would otherwise move the first record to another team.
    package var idScope: ArraySlice<UInt8> = []
    /// The client has sent it in a batch, which stores nothing if it fails.
    package var isInBatch: Bool = false
    /// A delete succeeds also if there is no record.
    package var acceptsMissing: Bool = false
    /// The values are a copy of a record. Its sets may be as large as a merge can make them.
    package var isCopy: Bool = false
    /// What the write does.
    package var action: Action
    /// What the write names.
    package var changes: FieldChanges
    /// For a new record, the values that `changes` apply to. They lose to any value of a concurrent create.
    package var defaults: [Value] = []
    /// The record notes those of them that have no value: see `UserRecord.nullNames`.
    package var emptied: [Emptied] = []
    /// Registers of an earlier life, which a new record gets with their stamps. Each wins and loses as it did then.
    package var inherited: [UserRecord.Field] = []
    /// For an update. They apply before `changes`, and no rule of expiry or size applies to such a write.
    package var amendments: [Amendment] = []
    /// The stored name of a field without which the write may not create the record.
    package var lacking: ArraySlice<UInt8>?
    /// The `created_at` of a new record; `nil`: now.
    package var createdAtMilliseconds: Int64?
    /// `nil`: the write leaves the expiry as it is, or has it among its values.
    package var timeToLive: TimeToLive?
    package var renewal: Renewal = .always
    /// `nil`: the expiry is that of the declaration.
    package var expiryNote: ExpiryNote?
    /// `nil`: the write is the same over any record.
    package var resolver: (any WriteResolver)?
    /// The write fails if it lets `UserRecord.contentBytes` grow beyond this.
    package var maxContentBytes: Int?
    /// The node has all that any replica wrote to the record up to this time, and an update compacts it first.
    package var compactsUpTo: HybridTime?
    /// `nil`: only the id has to be new.
    package var uniqueKey: UniqueKey?
    /// In an atomic transaction, a create fails if so many living records of the collection have this value.
    package var quota: (owner: Value, count: Int)?
    /// For a delete: see `UserRecord.isDeleted(by:)`.
    package var deleter: String?

    /// Creates a write without a resolver.
    package init(_ action: Action, _ key: RowKey, _ values: [Value] = []) {
        (self.action, self.key, changes) = (action, key, FieldChanges(values))
    }

    /// Whether the write makes a record where there is none, without a look at other records.
    package var alwaysCreates: Bool {
        [.create, .put, .sync].contains(action) && uniqueKey?.candidates.isEmpty != false
    }

    /// The size of the key, the values and the elements.
    @inline(__always) package var bytes: Int {
        var count: Int = changes.values.reduce(key.text.utf8.count) { $0 + $1.name.count + $1.value.bytes.count }
        for case (_, .edit(let adding, let removing)) in changes.operations {
            count += adding.byteCount + removing.byteCount
        }
        return count
    }
}

/// The result of a `RecordWrite`.
package enum RecordOutcome: Hashable, Sendable {
    case created(EncodedRow)
    case updated(EncodedRow)
    /// There was no field to write.
    case unchanged(EncodedRow)
    case deleted
    /// A create has met this record, which has its id or its `uniqueKey`.
    case exists(EncodedRow)
    case missing
    /// The resolver has thrown something else than a `FieldRejection`.
    case refused(WriteRefusal)
    /// The record cannot take the write.
    case rejected(FieldRejection)
    /// An earlier request with the same `IdempotencyKey` has made the write.
    indirect case replayed(Replay)

    /// The record that the write has left, or has met.
    package var row: EncodedRow? {
        switch self {
        case .created(let row), .updated(let row), .unchanged(let row), .exists(let row): row
        case .replayed(let replay): replay.row
        case .deleted, .missing, .refused, .rejected: nil
        }
    }

    /// See `FieldRejection.compactable`.
    package var compactable: RowKey? { if case .rejected(let rejection) = self { rejection.compactable } else { nil } }

    /// Whether the write was not carried out.
    package var isFailure: Bool {
        switch self {
        case .created, .updated, .unchanged, .deleted, .replayed: false
        case .exists, .missing, .refused, .rejected: true
        }
    }
}
