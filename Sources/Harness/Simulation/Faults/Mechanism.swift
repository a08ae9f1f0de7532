/// A mechanism that can be switched off. If no checker notices that, the mechanism is untested or not needed.
package enum Mechanism: String, Sendable, CaseIterable {
    /// Walks compare hash trees and repair differences.
    case walks
    /// Accused members contradict.
    case refutation
    /// Some time passes between suspicion and failure.
    case suspicion
    /// Members are also probed through others, and over streams.
    case indirectProbes
    /// The bound of a node's clock survives restarts.
    case durableClock
    /// Acknowledged writes are on the disk, with `StoreKind.sqlite`.
    case sync
    /// With `synchronous: normal`, a start, the bound of the clock and garbage collection still wait for the disk.
    case syncedPromises
    /// Some commits go to the peers while their own sync runs, with `StoreKind.sqlite`.
    case earlySending
    /// Until that sync ends, their node tells the earlier head in heartbeats and walks.
    case storedHead
    /// A write whose repeat on a peer would write nothing leaves only after its sync.
    case lateRefusals
    /// So does a record with entries of a counter or a set.
    case lateEntries
    /// So does a commit that raises the bound of the clock, or has a stamp beyond it.
    case lateStamps
    /// A commit that fails after it was sent does not tell its clients that the disk is full.
    case unknownOutcome
    /// A write is stamped with the time of its arrival, however long it waits for its commit.
    case arrivalStamps
    /// Work that waits for a hanging commit fails after seconds.
    case diskWatch
    /// A node judges its machine's clock by its file and its peers, and a sweep goes by every replica's time.
    case clockHold
    /// A leaving node makes sure that the others have all its data.
    case handOver
    /// A new, empty node waits for others before it begins a cluster of its own.
    case startWait
    /// The database remembers the members, and a start tries to reach them.
    case memory
    /// `isSynced` and the lag show it when something keeps a node from its peers' data.
    case standing
    /// Rows have checksums beside their stamps, with `StoreKind.sqlite`.
    case checksums
    /// A running node compares its tree with its tables, first after a start from a saved tree, with `StoreKind.sqlite`.
    case scrub
    /// Triggers log the rows that other programs write, so that the store reads only these, with `StoreKind.sqlite`.
    case changeLog
    /// After a commit of another program, the store looks for rows that its log lacks, with `StoreKind.sqlite`.
    case audit
    /// The todo endpoints wait for the first sync.
    case readiness
    /// Broadcasts are repeated and passed on.
    case relays
    /// Changes are broadcast at once.
    case eagerBroadcast
    /// A change that exceeds a packet is broadcast in fragments, and needs no exchange.
    case fragments
    /// The rows of a batch travel in one message.
    case wholeBatches
    /// A change of a large record travels as its new registers.
    case deltas
    /// A peer that passes through the same root hashes needs no comparison.
    case recentRoots
    /// A first sync continues with another donor when its donor dies.
    case failover
    /// Lifeguard: local health, and suspicions that last longer until other members confirm them.
    case lifeguard
    /// The timers of a process do not count the time of a pause.
    case pauseClock
    /// Nodes ask the writer of a stream for the few messages that they have missed.
    case gapPull
    /// Replication sends heartbeats.
    case heartbeats
    /// Heartbeats also carry the heads of other nodes' streams.
    case heads
    /// Seeds and failed members are tried again.
    case rejoining
    /// A rejoining replica that needs a second pass of its donor begins it at once, and reconciles with no other peer meanwhile.
    case secondPass
    /// In a large cluster, nodes without a proof send their heartbeats to the node with the lowest id.
    case firstPeer
    /// An empty node discards changes until a donor has accepted its walk.
    case emptyStart
    /// A first sync builds the indexes for lists after the rows have come, with `StoreKind.sqlite`.
    case bulkLoad
    /// A bulk load that was interrupted goes on after its last key.
    case resume
    /// No node leads a walk with a peer that is getting all of its data, or much of it.
    case loneLoad
    /// A node that returns far behind fetches the rows of one peer in key order, before it compares.
    case backfill
    /// A node whose store fails fetches no rows for a while.
    case storeBackoff
    /// A walk gathers the rows that it gets, and merges them in the order of their keys.
    case sortedMerges
    /// A walk brings the shared declarations before any other row, with `StoreKind.memory`.
    case leadingRow
    /// With the profile `wan`, a node sends no heartbeat for changes that it has merely received, if all nodes hear all.
    case quietReceivers
    /// A hub forwards the changes of attached nodes.
    case hubForwarding
    /// A hub names the peers that it does not vouch for.
    case hubDoubts
    /// Nodes talk directly again when their hub no longer vouches for them.
    case hubFallback
    /// Tokens and write concern wait for no batch of a hub.
    case hubBypass
    /// An attached node stores a batch of its hub in one commit.
    case batchCommits
    /// A hub follows each batch with another, which repeats its heads.
    case repeatedHeads
    /// An attached node reconciles with its hub if that other batch does not come.
    case overdueBatches
    /// The hub of separate sites takes the rows of other sites out of the changes that it sends to one.
    case siteFilter
    /// It believes a site's heads only for the streams of that site.
    case siteHeads
    /// It gives up the rows that a site refuses without a dispute, and so does a site that knows all of the hub's rounds.
    case siteRefusals
    /// Only that hub leads rounds, sweeps and evicts by itself.
    case hubLeads
    /// It leaves the replica set only if a node that holds all rows inherits them.
    case wholeHeir
    /// With a new or restored database, it is synced only once it has the rows of each site.
    case fetchedSites
    /// A watermark that it takes from one site holds for the rows of no other site.
    case siteWatermarks
    /// The site of a receipt follows from its request, and not from the node that executes it.
    case siteReceipts
    /// A node probes less and waits longer while it meets the members of a large cluster.
    case joinRush
    /// A node does not start while another one has its name or its id.
    case startHold
    /// Of two open nodes with one id, the later one stops serving.
    case copyWatch
    /// No sweep begins while a node knows that a copy of its database runs.
    case copyHold
    /// No sweep begins while a node has yet to give its records the lives of a longer time to live.
    case lifeHold
    /// An open node stops serving when the cluster has given its name to another node.
    case lostName
    /// A new node follows its own seeds, not a cluster that calls its address first.
    case belonging
    /// A node without members, or without a founded cluster, dials strangers that probe it.
    case callBack
    /// An evicted member that sends again is dialled.
    case evictedCallBack
    /// New nodes found no cluster in their first seconds, so that a running node with the data can call them.
    case foundingDelay
    /// A large cluster is founded only after its joins.
    case foundingRest
    /// No cluster is founded while a member has failed lately.
    case foundingHold
    /// No cluster is founded without a seed that was silent before it refused connections.
    case silentSeeds
    /// Two branches of one cluster's history never merge, with `StoreKind.memory`.
    case branches
    /// A node that joins a cluster which was founded without it drops its floor, with `StoreKind.memory`.
    case floorDrop
    /// Tombstones are collected.
    case gc = "collection"
    /// Garbage collection waits for replicas that are down.
    case roster
    /// Replicas keep the proposal of a round, so that they need not enter as guests after it.
    case proposals
    /// A round goes on while a replica is away, so that the replicas need not run together.
    case turns
    /// The visits of a round survive its leader's restarts.
    case savedVisits
    /// A rejoining node keeps the rows that it has created before it knew a watermark and the time, with `StoreKind.memory`.
    case offlineCreates
    /// The replicas list the starts with such creates, so that a node also keeps those of its earlier starts.
    case offlineStarts
    /// It also writes those increments and elements again that a compaction would drop unseen, with `StoreKind.memory`.
    case offlineEntries
    /// Old copies of collected rows are refused.
    case resurrectionFilter
    /// A guest gives up the rows that its donor refuses.
    case guests
    /// A member keeps its todos against a floor that it has cause to doubt.
    case floorDoubt
    /// `keys use` and `keys remove` are refused if they would cut a member off.
    case keyRefusals
    /// Members that are down hold up `keys remove`.
    case absentKeyHolders
    /// Tickets keep the changes of keys by two operators apart.
    case keyTickets
    /// A changed keyring survives restarts.
    case keyringFile
    /// A request about keys is repeated when its exchange breaks.
    case keyRetries
    /// A member that has missed a new key is told its name.
    case keyWatch
    /// A merge drops the fields of a deleted record or todo from its successor, with `StoreKind.memory`.
    case fieldDrop
    /// A write keeps the fields that its node does not declare.
    case unknownFields
    /// A record that is larger than a message travels in parts.
    case parts
    /// Triggers note the rows that other programs write to the table of a collection, with `StoreKind.sqlite`.
    case tableEdits
    /// While edits are taken over in parts, a write or merge first takes the edit of its own record.
    case editFirst
    /// A hand-over, a sweep and a catch-up wait for the earlier writes of other programs, with `StoreKind.sqlite`.
    case editBarrier
    /// A request with a token waits until its node has the token's writes.
    case tokenWait
    /// A node walks with a peer that holds the writes of a token, if their stream does not bring them.
    case tokenWalks
    /// A node that has to catch up walks with each replica.
    case catchUp
    /// A write with a concern waits until peers confirm that they have stored it.
    case confirmations
    /// A complete walk confirms the writes from before its start, and a request whose messages are lost starts one.
    case confirmingWalks
    /// A waiting write goes again to a replica whose confirmation takes longer than usual.
    case lossProbes
    /// Expired records become tombstones.
    case sweep
    /// A sweep waits for a comparison with every replica.
    case sweepProof
    /// The expiries that a node has set by a slow time move when that time steps forward.
    case expiryShift
    /// A node that goes on from its saved time takes the later one of a peer, or counts its expiries from that.
    case laterTime
    /// A comparison counts after its peer has gone and after a restart, and any node that has met all others sweeps.
    case comparedUntil
    /// A node that may not know all replicas confirms no majority, and evicts nobody. Its peers tell it of new ones.
    case knownCluster
    /// A node with a part of a donor's rows stays closed.
    case wholeLoad
    /// A node with collections and a new database stays closed until it has met a member, or has founded the cluster.
    case firstMeeting
    /// With the profile `wan`, a member with data opens within seconds, however slow its first sync is.
    case startLimit
    /// A comparison with one start of a node proves the tokens of all its earlier starts.
    case earlierStarts
    /// All writes of a batch get one stamp.
    case batchStamp
    /// `ttl=never` is written even where the record has no end, with `StoreKind.memory`.
    case neverStamp
    /// A delete of an expired record writes a tombstone, with `StoreKind.memory`.
    case hiddenDelete
    /// Each process adds to a new share of each counter.
    case shareWriter
    /// A sweep drops the removed elements of sets.
    case setCompaction
    /// While a replica is evicted, it does so only in crowded records.
    case keptRemovals
    /// A sweep adds up the shares of each node's ended processes.
    case shareHandoff
    /// A merge writes a record for each value that it drops unseen, with `StoreKind.memory`.
    case conflicts
    /// It also writes one for the assignment of a counter that meets unseen increments, with `StoreKind.memory`.
    case assignmentConflicts
    /// A create ends no life for the collected deletes of other keys, with `StoreKind.memory`.
    case collectedKeys
    /// A node rescues a record whose end a create only presumes, or that a command ends unseen, with `StoreKind.memory`.
    case presumedEnds
    /// A tombstone stays for its retention, and not only for one interval.
    case tombstoneRetention
    /// A life that a collected delete may have ended merges with no other life, with `StoreKind.memory`.
    case oldLives
    /// A create ends an expired record that its node has never seen, with `StoreKind.memory`.
    case unseenExpiry
    /// A refused batch deletes no record that looks expired, with `StoreKind.memory`.
    case refusedBatch
    /// A batch passes no stamp from the future on to its other rows, with `StoreKind.memory`.
    case timelyBatch
    /// A node that has the receipt of a request does not execute it again, with `StoreKind.memory`.
    case replay
    /// It does execute those writes whose records have not arrived, with `StoreKind.memory`.
    case completion
    /// A node takes back the increments of all executions of a request but the first, with `StoreKind.memory`.
    case corrections
    /// An assignment tells which increments it has seen, with `StoreKind.memory`.
    case shareTimes
    /// An increment that a losing assignment has seen does not count on top, with `StoreKind.memory`.
    case joinedOffsets
    /// A repeat beats no write that has followed the first execution, with `StoreKind.memory`.
    case keptEdits
    /// That holds also if the receipt comes after the record, with `StoreKind.memory`.
    case contestedMerges
    /// A repeat beats no later write on its own node, with `StoreKind.memory`.
    case displacedVersions
    /// A record that only a repeated create has brought back is deleted again, with `StoreKind.memory`.
    case repeatedDelete
    /// A node dismisses the conflicts that only a repeat has caused, with `StoreKind.memory`.
    case repeatedConflicts
    /// The corrections that wait for an execution survive a restart, with `StoreKind.memory`.
    case durableLinks
}
