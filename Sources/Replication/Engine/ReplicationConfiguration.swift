package import ACSReplicatedData
package import Transport

/// Settings of the replication engine. The defaults work on a laptop and in a data centre.
package struct ReplicationConfiguration: Hashable, Sendable {
    /// Largest message that the transport takes for `send` and `broadcast`. Larger changes go in fragments, or
    /// by exchange.
    package var maxMessageBytes = 1_200
    /// Time between heartbeats. Half of it shows a silent loss twice as soon, and doubles idle traffic.
    package var heartbeatInterval: Duration = .seconds(1)
    /// The longest time between heartbeats that say nothing new, in whole seconds; `nil`: none is left out. A node keeps to
    /// the shortest time of all its peers and itself. Its member tags must tell the same time.
    package var idleHeartbeatInterval: Duration?
    /// Multiplies the times after which the silence of a peer, or another root, counts. It must not be less than
    /// `idleHeartbeatInterval` in seconds.
    package var silenceFactor: Int = 1
    /// This node's place in a cluster with a hub; `nil`: it names none. Its member tags must tell the same place.
    package var place: StarPlace?
    /// The longest time between two batches of a hub. Users are promised 5 s from one site to another.
    package var maxBatchInterval: Duration = .seconds(4)
    /// Delay of an extra heartbeat after the last change. It tells the head of the stream, so that the loss of the last
    /// message of a burst shows before the next regular heartbeat.
    package var tailHeartbeatDelay: Duration = .milliseconds(150)
    /// Delay of an extra heartbeat after the transport has connected a peer, and after the first heartbeat of a peer.
    /// Peers that connect at the same time share one.
    package var connectHeartbeatDelay: Duration = .milliseconds(10)
    /// Heads of other nodes' streams in one heartbeat, at most; 0: none. In a large cluster a heartbeat reaches only
    /// some peers. A node that missed a change then learns of it from any peer that has it.
    package var maxHeads = 32
    /// How long a stream counts as moved, so that heartbeats tell its head. Two heartbeats, so that
    /// each node tells it at least once.
    package var headsInterval: Duration = .seconds(2)
    /// How long a gap in a stream may be mere reordering. After that it counts as a loss.
    package var gapGrace: Duration = .milliseconds(150)
    /// Range of the random delay before a pull. A message that is only late is then not asked for, and many nodes that
    /// see one loss do not ask its origin at the same time.
    package var pullDelay: ClosedRange<Duration> = .milliseconds(20)...(.milliseconds(80))
    /// How long a pull waits for its answer before the next pull or a reconciliation.
    package var pullTimeout: Duration = .milliseconds(200)
    /// Pulls for one gap before a reconciliation has to repair it; 0: reconciliations repair all gaps.
    package var maxPulls = 2
    /// Own changes kept for pulls, in bytes.
    package var maxRecentBytes = 2 * 1024 * 1024
    /// Bytes sent for pulls in one second, to all peers together.
    package var maxPullBytesPerSecond = 4 * 1024 * 1024
    /// Range of the random delay before a reconciliation, so that many nodes that see one loss do not
    /// ask one peer at the same time.
    package var reconciliationJitter: ClosedRange<Duration> = .milliseconds(50)...(.milliseconds(200))
    /// Least time between two reconciliations with one peer that repair gaps, after a reconciliation that found a difference.
    package var reconciliationInterval: Duration = .seconds(1)
    /// The same time after reconciliations that found nothing: it doubles with each, up to this. It is also the least
    /// time before a reconciliation for a differing root alone, since roots differ without any loss while nodes write.
    package var maxReconciliationInterval: Duration = .seconds(5)
    /// Time between the catch-ups that steady reads of the latest cause. Each costs a reconciliation with every peer.
    package var latestInterval: Duration = .milliseconds(250)
    /// How long an obstacle may keep away a peer's data before this node says that it is not synced.
    package var obstaclePatience: Duration = .seconds(10)
    /// Reconciliations that this node leads at the same time.
    package var maxReconciliations = 2
    /// Reconciliations that this node answers at the same time. It refuses further ones as busy.
    package var maxServedReconciliations = 8
    /// How much a reconciliation reads and holds at once.
    package var readLimit: ReadLimit = ReadLimit()
    /// A node that lacks fewer rows makes no `Backfill`. A comparison stores as many in a few commits.
    package var minBackfillRows: UInt64 = 4_096
    /// How long the first sync may make no progress. After that the node opens and says that it is not synced.
    package var syncTimeout: Duration = .seconds(30)
    /// How long the start of a member with data may take. It then opens, and catches up while it serves. `nil`: it fetches
    /// first.
    package var startLimit: Duration?
    /// Time for a peer to send or take one message of an exchange. Its busy disk or a slow line may need some of that. If
    /// a donor takes longer, this node turns to another one.
    package var exchangeTimeout: Duration = .seconds(10)
    /// How long a joined node without any peer waits before it opens without a donor. Also the longest time, from the
    /// first peer on, that the first sync waits for a heartbeat from each peer before it begins.
    package var donorWait: Duration = .milliseconds(500)
    /// How long a start without a synced donor waits for members that it has only heard of. Membership forgets members
    /// that do not answer after about the same time.
    package var hearsayWait: Duration = .seconds(2)
    /// How long a start without any data waits for members that may have some, if none of the present peers has.
    package var emptyWait: Duration = .seconds(10)
    /// The operator's word that no data lies behind any seed, of this node or of its peers.
    package var isBootstrap = false
    /// What a node with a new database does until it has met its cluster.
    package var newDatabase: NewDatabaseRule = .unwatched
    /// Unsynced peers that a starting node reconciles with before it opens. That many mean that
    /// the whole cluster is starting.
    package var maxUnsyncedDonors = 3
    /// Origins whose streams are followed at the same time.
    package var maxStreams = 4_096

    /// Time between rounds of garbage collection.
    package var gcInterval: Duration = .seconds(10)
    /// The least age of a tombstone that is collected; `nil`: `gcInterval`.
    package var tombstoneRetention: Duration?
    /// A replica that is down for this long is evicted; `nil`: only an operator evicts.
    package var memberRetention: Duration?
    /// How long a node that leaves for good waits for the confirmation of a peer.
    package var retirementLimit: Duration = .seconds(15)
    /// Whether other programs can write to the database, so that the driver has to answer the requests of `EditBarrier`.
    package var awaitsEdits: Bool = false
    /// Empty outside of the simulator.
    package var disabled: Set<Switch> = []

    /// See `FirstMeeting`.
    package enum NewDatabaseRule: Sendable {
        /// It opens after `emptyWait`, and its file notes nothing. For drivers without declarations.
        case unwatched
        /// It opens after `emptyWait`, as the Go service does.
        case serves
        /// It stays closed.
        case waits
    }

    /// A rule that the simulator can switch off. Its `Mechanism` of the same name describes it.
    package enum Switch: String, Sendable {
        case turns, savedVisits, offlineStarts
        case deltas, recentRoots, startLimit, quietReceivers, wholeBatches, copyHold, lifeHold
        case floorDoubt, copyWatch, firstPeer, emptyStart, bulkLoad, resume, loneLoad
        case backfill, storeBackoff, secondPass, lossProbes, storedHead
        case tokenWait, tokenWalks, catchUp, confirmations, sweep, sweepProof, clockHold, comparedUntil
        case knownCluster, wholeLoad, firstMeeting, earlierStarts, fragments, confirmingWalks
        case hubForwarding, hubDoubts, hubFallback, hubBypass, batchCommits, repeatedHeads, overdueBatches
        case siteFilter, siteHeads, siteRefusals, hubLeads, wholeHeir, fetchedSites
    }

    /// See `Round.Plan.pageSize`.
    package var roundPageSize: Int = Round.usualPageSize

    func uses(_ rule: Switch) -> Bool { !disabled.contains(rule) }

    /// Roots differ for moments whenever a node writes, and heartbeats get lost. Only after this time do they show that
    /// something is missing. With the profile `wan`, membership fails a crashed peer before that.
    var usualDifference: Duration { .seconds(10 * silenceFactor) }

    package init() {}

    /// The settings of a profile. `maxStaleness`: this node must hear from a peer within that time.
    package init(_ profile: NetworkProfile, maxStaleness: Duration? = nil) {
        guard profile == .wan else { return }
        let idleSeconds: Int64 = min(10, maxStaleness.map { $0.components.seconds / 3 } ?? .max)
        idleHeartbeatInterval = idleSeconds > 1 ? .seconds(idleSeconds) : nil
        // Membership must fail a crashed peer before its silence becomes an obstacle.
        (silenceFactor, obstaclePatience) = (10, .seconds(100))
        (pullTimeout, donorWait, gcInterval) = (.milliseconds(600), .seconds(1), .seconds(60))
        (exchangeTimeout, syncTimeout, latestInterval) = (.seconds(100), .seconds(120), .seconds(1))
        // Users are promised 5 s. The rest is for names that do not resolve, and for a busy machine.
        startLimit = .seconds(3)
    }
}
