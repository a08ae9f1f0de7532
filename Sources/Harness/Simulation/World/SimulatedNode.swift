internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import DequeModule
internal import Transport

/// One node: a machine with a clock and a database, both of which outlive the node's processes.
final class SimulatedNode {
    let index: Int
    private var names: NodeNames
    /// The cluster that the node's configuration names.
    var clusterName = ClusterTag.defaultName
    /// The profile of its next start; `nil`: the settings of the world.
    var profile: NetworkProfile?
    /// The hub and the site that its next start names.
    var hub: String?
    var site: String?
    /// `nil` unless the sites are separate. It stays with the node's name and database.
    var place: SitePlace?
    /// The places of the nodes that had this machine's address before.
    private(set) var formerPlaces: [SitePlace] = []
    var newDatabase: ReplicationConfiguration.NewDatabaseRule = .unwatched
    var link = LinkLoad()
    /// Those of all its databases.
    var commitCount: Int = 0
    /// What the present process declares.
    var declaration = Things.Declaration.whole
    private(set) var address: PeerAddress
    /// Number of address changes so far.
    private var moveCount = 0
    /// Until then the other nodes may not know its current address.
    var isAwayUntil = EngineInstant.zero
    var replica: any NodeDatabase {
        didSet {
            (view, heldCreates, floorBeforeCommit, rescuedCount, isReverted) = (NodeView(), [], Watermark(), 0, false)
            (loadingKeys, isOverruled) = (nil, false)
        }
    }
    /// See `World.members`.
    var isMember: Bool = false
    /// The ids of the machine's earlier databases, as long as some member may know it by one of them.
    var formerIDs: [NodeID] = []
    /// From the first rows of a bulk load until the node opens: its `offeredKeys`.
    var loadingKeys: Set<ByteString>?
    /// The operator has decided a dispute against this database.
    var isOverruled: Bool = false
    /// The rescued todos that the operator has not dropped.
    var rescuedCount = 0
    /// The database is from a snapshot of the machine, and has gone its own way since.
    var isReverted = false
    /// The creates that the current database has stored.
    var heldCreates: Set<Graveyard.Create> = []
    /// The keys of the todos that it has rescued.
    var rescued: Set<ByteString> = []
    /// The floor that the database had before its latest commit, or a lower one.
    var floorBeforeCommit = Watermark()
    /// What clients have seen of the current database.
    var view = NodeView()
    var clock = NodeClock()
    /// The database with which this machine has last had the true time beside right clocks.
    var rightFile: (any NodeDatabase)?
    /// See `World.checkOneTime`.
    var behindSince: EngineInstant?
    var disk = SimulatedDisk()
    var keys = SimulatedKeys()
    /// The result of its last hand-over.
    var handOver: HandOver.End?
    /// The node leaves for good. Its database goes too, if the hand-over ends as safe.
    var isDeparting = false
    /// The node runs on a copy of another node's database.
    var isCopy = false {
        didSet { if oldValue && !isCopy { copyEnd = discardedAt } }
    }
    /// When the node last stopped running on a copy.
    private(set) var copyEnd: EngineInstant?
    /// The host is gone for good and is not replaced.
    var isGone = false
    /// When the database, or a part of it, was last lost.
    var discardedAt: EngineInstant?
    /// When the machine last got a database with another node id.
    var replacedAt: EngineInstant?
    /// When the node last began a round of garbage collection.
    var roundBeganAt = EngineInstant.zero
    /// The tombstones that it had then.
    var roundTombstones: [ByteString: EncodedRow] = [:]
    /// All that it has listed in its visits of that round.
    var proposed: Proposal?
    /// The creates of an old image without a link, until another database has them.
    var lonelyCreates: Set<Graveyard.Create> = []
    /// For those that a peer can have had, the `epoch` of the first such moment.
    var offers: [Graveyard.Create: Int] = [:]
    /// `nil` while no process runs.
    var process: SimulatedProcess?
    /// Number of processes that have ended. Each event names the epoch of its process, and a later process ignores it.
    var epoch = 0
    /// When its last pause ended.
    var lastPauseEnd: EngineInstant?
    /// When its current or last standstill began. Pauses less than 1 s apart count as one.
    var stillSince: EngineInstant?
    /// When a pause last ended that was long enough for the node to be declared failed.
    var longPauseEnd: EngineInstant?
    /// When it last waited at its start for a running copy. Such a node is no member, and passes nothing on.
    var heldBackAt: EngineInstant?

    init(index: Int, replica: any NodeDatabase) {
        self.index = index
        self.replica = replica
        names = NodeNames("node-\(index)")
        address = Self.address(index)
    }

    var name: String { names.current }

    /// The database counts as thrown away: the checkers must not rely on it.
    var isLost: Bool { isGone || (isDeparting && (handOver ?? .safe) == .safe) }

    /// The id in the current database. A new database brings a new one.
    var nodeID: NodeID { replica.nodeID }

    /// The database, unless it is one in memory.
    var files: SQLiteDatabase? { replica as? SQLiteDatabase }

    /// Gives the node a new name from its next start on, or its first name again with `isBack`.
    func rename(isBack: Bool) {
        // A database keeps its site.
        site = place?.site ?? site
        names.change(isBack: isBack)
    }

    /// Gives the node the name of another one, from its next start on.
    func takeName(of other: SimulatedNode) { names = other.names }

    /// Moves names, databases and what belongs to them between two hosts.
    func swapContents(with other: SimulatedNode) {
        swap(&names, &other.names)
        swap(&clusterName, &other.clusterName)
        swap(&replica, &other.replica)
        swap(&isMember, &other.isMember)
        swap(&formerIDs, &other.formerIDs)
        swap(&discardedAt, &other.discardedAt)
        swap(&disk, &other.disk)
        swap(&keys, &other.keys)
        swap(&handOver, &other.handOver)
        guard let own = place, let theirs = other.place else { return }
        formerPlaces.append(own)
        other.formerPlaces.append(theirs)
        swap(&place, &other.place)
        swap(&site, &other.site)
    }

    /// Whether a commit has sent its rows, and is not durable yet.
    var isSyncing: Bool { files?.openCommit != nil }

    func fillDisk(_ isFull: Bool) {
        disk.isFull = isFull
        setFaults { $0.isFull = isFull }
    }

    func setFaults(_ change: (inout DiskFaults) -> Void) {
        change(&replica.faults)
        disk.isFailing = replica.faults.areFailing
    }

    var isPausedNow: Bool { process?.isPaused == true }

    /// Whether one process has run since `instant`, pauses included.
    func hasRun(since instant: EngineInstant) -> Bool { process.map { $0.startedAt <= instant } ?? false }

    /// Whether one process has run since `instant` without a pause, at an address that the other nodes know.
    func hasBeenWell(since instant: EngineInstant) -> Bool {
        hasRun(since: instant) && !isPausedNow && isAwayUntil <= instant
            && (lastPauseEnd.map { $0 <= instant } ?? true)
    }

    /// Gives the machine an address that no machine has had before.
    func changeAddress() {
        moveCount += 1
        address = Self.address(index, moveCount)
    }

    static func address(_ index: Int, _ moveCount: Int = 0) -> PeerAddress {
        PeerAddress(host: .v4(0x0a00_0001 + UInt32(moveCount % 255) << 16 + UInt32(index)), port: 7_946)
    }

    /// The index of the node that has this address, or had it.
    static func index(_ address: PeerAddress) -> Int? {
        guard case .v4(let host) = address.host, host > 0x0a00_0000 else { return nil }
        return (Int(host) - 0x0a00_0001) & 0xffff
    }
}

/// The names of a node. No fault gives one of them to another node.
struct NodeNames: Sendable {
    private let first: String
    private var count = 1
    private(set) var current: String

    init(_ first: String) {
        self.first = first
        current = first
    }

    mutating func change(isBack: Bool) {
        count += 1
        current = isBack && current != first ? first : "\(first)-\(count)"
    }
}

/// Everything that a process loses when it dies. It is a class so that its core is changed in place: while a copy of
/// the core exists, the next change would copy all of the core's state.
final class SimulatedProcess {
    static let maxInboxBytes = 16 << 20

    var core: NodeCore
    var transport: any TransportModel
    /// Inputs that wait while the effects of an earlier one are carried out.
    var inputs = Deque<NodeCore.Input>()
    /// Inputs that came during a pause.
    var held: [NodeCore.Input] = []
    var isBusy = false
    /// Its exchanges: the number in `World.exchanges`, and the place in `SimulatedExchange.sides`.
    var exchanges: [ExchangeID: (number: Int, side: Int)] = [:]
    var acceptedCount: UInt64 = 0
    /// When the current pause began.
    var pausedSince: EngineInstant?
    /// Packets that arrived during the pause, in order.
    var unread: [(content: [UInt8], from: Int)] = []
    /// When the next wake is scheduled.
    var wakeAt: EngineInstant?
    /// The ticks in a row after which the core's deadline was still due.
    var overdueCount: Int = 0
    /// Whether the core awaits the answer to `.takeChanges`.
    var wantsChanges: Bool = false
    /// Changes that wait until the core takes them. The oldest ones are dropped, as in the queue of a plugin.
    let inbox = BatchQueue<Arrival>(maxBytes: maxInboxBytes, maxCount: .max) { $0.message.count + 64 }
    let startedAt: EngineInstant
    /// Results of commits, oldest first, whose callers have no answer yet.
    var unanswered = Deque<[DatabaseResult]>()
    /// The process takes no more writes and is about to end.
    var isLeaving = false
    /// The time of the first order to stop or to retire.
    var toldToGoAt: EngineInstant?
    /// It leads a command on keys.
    var isRollingKeys = false
    /// The number of members that its last command on keys has listed.
    var keyMemberCount = 0
    /// The hold on the wall clock that its core has asked for last.
    var clockHold = ClockHold.none
    /// When it began to serve clients.
    var openSince: EngineInstant?
    var hasServed = false
    /// When a checker last found it not synced.
    var unsyncedAt = EngineInstant.zero
    /// Whether the proof of a saved tree is under way. Until its end, the root may hide a damaged row.
    var isProving: Bool { upkeep?.schedule.isProving == true }
    /// `nil`: the store needs no upkeep.
    /// The store could not end its bulk load when the core asked for that.
    var hasFailedIndexing: Bool = false
    var upkeep: (schedule: UpkeepSchedule, scrub: Scrub)?
    /// When it last saw each member join, by the member's name.
    var joinTimes: [String: EngineInstant] = [:]
    /// Whether a node that it has met was synced when that node's process ended.
    var hasMetSyncedNode: Bool = false
    /// Set where it started without a row: the seeds, running or not, that had rows at that moment.
    var fullSeeds: [Int] = []
    /// The keys that all possible donors had when this process last began a first sync without a row.
    var offeredKeys: Set<ByteString> = []
    /// What all open nodes had when this process started.
    var promised: [ByteString: PromisedRow] = [:]
    /// The open nodes that `promised` was taken from.
    var holders: [NodeID] = []
    /// Those of `holders` that this process could find: seeds, and members that its database knew.
    var promisers: [Int] = []
    /// With the mechanism `failover` off: the donor that its first sync began with, and the only one that it may dial.
    var firstDonor: PeerAddress?
    var isPaused: Bool { pausedSince != nil }

    init(core: NodeCore, transport: any TransportModel, startedAt: EngineInstant) {
        self.core = core
        self.transport = transport
        self.startedAt = startedAt
    }

    /// Lets `look` read the core in place. Reading the property itself would copy the core, which has many parts.
    func withCore<Answer>(_ look: (inout NodeCore) -> Answer) -> Answer { look(&core) }

    /// The earlier deadline of core and transport.
    func nextDeadline() -> EngineInstant? {
        func deadline(_ model: inout any TransportModel) -> EngineInstant? { model.nextDeadline }
        let earliest = withCore { $0.nextDeadline }
        return deadline(&transport).map { min($0, earliest) } ?? earliest
    }
}

/// For each register of a row the least stamp that a node must have; `nil` where nothing is promised.
struct PromisedRow {
    var presence: Stamp
    var text: Stamp?
    var completed: Stamp?

    init(_ row: Row) {
        presence = row.presence.stamp
        text = row.text?.stamp
        completed = row.completed?.stamp
    }

    mutating func lower(to other: PromisedRow) {
        presence = min(presence, other.presence)
        text = text.flatMap { text in other.text.map { min(text, $0) } }
        completed = completed.flatMap { completed in other.completed.map { min(completed, $0) } }
    }

    /// Whether `row` keeps the promise. A later delete also settles what was promised for text and tick.
    func isHeld(by row: Row) -> Bool {
        guard row.presence.stamp >= presence else { return false }
        // A later create begins a life with writes of its own.
        if row.presence.stamp > presence { return true }
        let end = row.isDeleted ? row.presence.stamp : nil
        func isThere(_ needed: Stamp?, _ held: Stamp?) -> Bool {
            guard let needed else { return true }
            return (held.map { $0 >= needed } ?? false) || (end.map { $0 >= needed } ?? false)
        }
        return isThere(text, row.text?.stamp) && isThere(completed, row.completed?.stamp)
    }
}

/// The disk under one node's database. It makes one commit at a time, each with several writes.
struct SimulatedDisk {
    /// The steps of a commit after which a process may die.
    enum Step { case commit, answer, tell }

    /// A transaction is under way or about to begin.
    var isCommitting = false
    var isFull = false
    /// Some calls fail.
    var isFailing = false
    /// A bit of the database has been flipped since it was made.
    var isDamaged = false
    /// The damage may be outside of the rows, where the scrub does not look.
    var needsRestart = false
    /// Kept for a damaged disk: what the database held when its process ended.
    var lastContents: (any Replica)?
    /// The store has reported damage, and the operator will soon replace the database.
    var isSpoilt = false
    /// Until then commits are slow.
    var slowUntil = EngineInstant.zero
    /// Until then no commit ends.
    var hangsUntil = EngineInstant.zero
    /// When the process looks next whether its commit hangs.
    var nextLook = EngineInstant.zero
    /// When the disk last recovered from being full or failing.
    var wellSince = EngineInstant.zero
    /// The process dies after the next such step, in this way.
    var lastStep: (step: Step, end: ProcessEnd)?
}
