internal import ACSCluster
internal import ACSMembership
package import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Transport

/// The part of a database that checkers see.
package protocol Replica {
    /// By key, tombstones included.
    var rows: [ByteString: EncodedRow] { get }
    /// Root and count of the hash tree.
    var summary: TreeSummary { get }
}

extension Replica {
    /// All rows in key order.
    package var sortedRows: [EncodedRow] { rows.values.sorted { $0.key < $1.key } }

    /// The todo with this key; `nil` where there is none or it is deleted.
    package func visible(_ key: ByteString) -> Row? {
        guard let row = rows[key]?.todo, !row.isDeleted else { return nil }
        return row
    }
}

/// The contents of a database at one moment.
struct ReplicaContents: Replica {
    let rows: [ByteString: EncodedRow]
    let summary: TreeSummary

    init(_ replica: any Replica) {
        rows = replica.rows
        summary = replica.summary
    }
}

/// The kind of database that simulated nodes have.
package enum StoreKind: String, Sendable, CaseIterable {
    /// A dictionary.
    case memory
    /// The store of the service, on a simulated disk.
    case sqlite
}

/// The database of one node, which outlives the node's processes.
///
/// Work waits until a transaction begins with some of it. The transaction becomes durable later, when it is committed.
protocol NodeDatabase: Replica, AnyObject {
    var nodeID: NodeID { get }
    /// The parts of `summary` that belong to sites.
    var siteSummaries: SiteSummaries { get }
    /// The identity that the current process works with.
    var cluster: ClusterIdentity { get }
    /// Roster and floor, and the number of tombstones, as the last process had them.
    var gc: (state: GCState, tombstoneCount: Int) { get }
    /// See `Moment.damageCount`.
    var damageCount: Int { get }
    /// See `StoreConfiguration.compaction`.
    var compaction: Compaction { get set }
    /// How long the next process keeps versions and conflicts.
    var historyMilliseconds: Int64 { get set }
    /// See `Moment.nextExpiry`.
    var nextExpiry: Int64? { get }
    /// The durable bound of the stamps, as the start has found it.
    var stampBound: HybridTime { get }
    /// See `Store.isBulkLoading`.
    var isBulkLoading: Bool { get }
    /// The faults of the disk under the database.
    var faults: DiskFaults { get set }

    /// A process starts. Gives the number of this start, which is greater than all earlier ones. `shareWriter`: the first
    /// result of `StoreConfiguration.newShareWriter`.
    func open(_ wall: WallReading, shareWriter: UInt64, forgetsBound: Bool) throws(StoreError) -> UInt64
    /// The members that were saved last.
    func knownMembers() -> [KnownMember]
    /// Answers a question of a walk that changes nothing.
    func answer(_ question: StoreQuestion, at wall: WallReading) throws(StoreError) -> StoreAnswer
    /// A client reads a todo. The result holds `nil` where there is no row, and is `nil` where the read fails.
    func read(_ key: ByteString) -> FoundRow?
    /// See `Store.rebuild`.
    func rebuild(_ request: Rebuilding) -> [EncodedRow?]
    /// The rescued copy of a record; `nil` also where it cannot be read now.
    func rescued(_ key: RowKey) -> UserRecord?
    /// The number of rescued copies, while a process runs.
    var rescuedCount: Int { get }
    /// Rows of local commits that the peers have not been told of yet.
    var committed: BatchQueue<EncodedRow> { get }

    /// Queues work for a transaction. Gives a result only where the work is refused at once.
    func submit(_ work: DatabaseWork) -> DatabaseResult?
    /// Whether any work waits or is under way.
    var isBusy: Bool { get }
    /// Begins a transaction with at most this much work. `false` where none waits.
    func beginTransaction(_ size: TransactionSize) -> Bool
    /// Makes the transaction under way durable, and gives the result of each piece of its work. One that becomes the
    /// `SQLiteDatabase.openCommit` gives none, and needs a second call.
    func commitTransaction(at wall: WallReading) -> [DatabaseResult]

    /// See `Store.watchDisk`; the transaction under way hangs. Gives the work that has failed for that reason.
    func watchDisk() -> [DatabaseResult]

    /// The process has ended. Gives the results of the last transaction, which no caller has learned.
    func end(_ end: ProcessEnd, _ rest: LastCommit, at wall: WallReading) -> [DatabaseResult]
    /// A database with a copy of the current files.
    func copy(seed: UInt64) -> any NodeDatabase
    /// A copy with a new id, as `restore` makes it from a backup.
    func restored(as id: NodeID, seed: UInt64) -> any NodeDatabase
}

/// The result of a read.
struct FoundRow {
    var row: EncodedRow?
}

/// One piece of work for a transaction.
enum DatabaseWork {
    case write(ClientWrite)
    case merge(MergeToken, [EncodedRow], from: Watermark)
    /// Rows from a walk of the process.
    case walkMerge(ExchangeID, [EncodedRow], from: Watermark, mode: MergeMode)
    case endBulkLoad
    /// A request of a walk, or of the process itself.
    case collect(GCRequest, for: ExchangeID?)
    case save([KnownMember])
    case sweep(upTo: Int64)
    case shift(ExpiryShift)
    /// Another identity, which a walk or the process itself has asked for.
    case adopt(ClusterIdentity, for: ExchangeID?)
}

/// The result of one piece of work.
struct DatabaseResult {
    enum Outcome {
        /// The row after the write, and the row before it.
        case written(EncodedRow, before: Row?)
        /// There was nothing to write, or the condition of the write did not hold. With the row that the write has met.
        case refused(EncodedRow?)
        /// The node has all writes of a keyed request already.
        case replayed
        case merged(MergeOutcome)
        case collected(GCAnswer)
        case saved
        case indexed
        /// The expired records that have become tombstones.
        case swept([UserRecord])
        /// The records whose expiries have moved.
        case shifted([EncodedRow])
        case adopted
        case failed(StoreError)
    }

    var work: DatabaseWork
    var outcome: Outcome
    /// Rows that failed transactions tried to write. They may be in the database.
    var attempts: [(row: EncodedRow, before: Row?)] = []
    /// The caller has an answer already: that the disk hangs.
    var isLate = false
}

/// Limits for the work of one transaction.
struct TransactionSize: Sendable {
    var localRequests: Int
    var mergeRows: Int
}

/// How a process ends.
enum ProcessEnd: Sendable {
    /// The process says farewell, writes the work that waits and closes the database.
    case closed
    /// The process dies. The kernel still writes what it was given.
    case killed
    /// The machine loses power.
    case powerCut
}

/// What becomes of the transaction under way when a process ends.
enum LastCommit: Sendable {
    case notBegun
    case whole
    /// The transaction is cut off after this many changes of files.
    case after(Int)
}

/// A write that a client has asked for.
struct ClientWrite: Sendable {
    var key: ByteString
    var kind: WriteKind
    /// The write has a condition: the todo still has the version that the client has just read.
    var isConditional: Bool
    /// When the client asked for it.
    var askedAt: EngineInstant
    /// The wall time of its node at that moment; `nil` with the mechanism `arrivalStamps` off.
    var arrival: Int64?
    /// See `ClientLedger.Span.horizon`.
    var horizon: Int64?
    /// That of the process that takes the write.
    var declaration = Things.Declaration.whole
    /// See `Mechanism.unknownFields`.
    var clearsUnknownFields = false
    /// For a record.
    var timeToLive: TimeToLive?
    /// All keys of a batch that begins with `key`; empty for a single write. Each of its records gets a result.
    var batch: [ByteString] = []
    /// The number under which a session awaits the answer.
    var request: UInt64?
    /// What the write also does to the counter and the set of each record.
    var tally: Tally?
    /// See `Faults.plainRecords`.
    var isPlain: Bool = false
    /// See `RecordWrite.maxContentBytes`.
    var maxContentBytes: Int?
    /// The whole write, in place of `kind`.
    var record: RecordWrite?
    /// The whole request, in place of `kind`.
    var keyed: KeyedRequest?

    var namesText: Bool {
        switch kind {
        case .create, .update(text: _?, _): true
        case .update, .delete: false
        }
    }

    /// The writes of records, as the REST API would give them to the store.
    var recordWrites: [RecordWrite] {
        if let record { return [record] }
        if let keyed { return keyed.writes }
        let hasGeneratedID: Bool = isPlain && Things.isCreatedOnce(key)
        // Sessions and stories rely on the 409 of a create.
        let isUpsert: Bool = tally?.isUpsert ?? (isPlain && !hasGeneratedID && request == nil)
        let action: RecordWrite.Action =
            switch kind {
            case .create: isUpsert ? .upsert : .create
            case .update: .patch
            case .delete: .delete
            }
        return (batch.isEmpty ? [key] : batch).map { key in
            var write = RecordWrite(action, Things.key(key), Things.values(of: self))
            write.hasGeneratedID = hasGeneratedID
            write.timeToLive = timeToLive
            write.maxContentBytes = maxContentBytes
            if declaration.hasCompleted { write.defaults = [(Things.completed, FieldValue(.boolean(false)))] }
            tally?.add(to: &write.changes)
            if tally != nil || isPlain, Things.isLarge(key) { write.defaults.append(Things.notes) }
            return write
        }
    }
}

/// The kinds of writes that clients ask for.
package enum WriteKind: Sendable {
    case create(text: String)
    case update(text: String?, completed: Bool?)
    case delete
}
