internal import Transport

/// How often each fault is injected while faults are on. Rates are per minute of virtual time for the whole cluster,
/// unless the comment says otherwise. Zero switches a fault off.
package struct Faults: Hashable, Sendable {
    /// Share of datagrams that are lost. The same share of a stream's segments arrives late instead.
    package var loss = 0.0
    /// Share of datagrams that arrive twice.
    package var duplication = 0.0
    /// Share of datagrams, or of segments of a stream, with damaged bytes. The checksum notices the damage.
    package var corruption = 0.0
    /// How long a message takes in one direction.
    package var delay: ClosedRange<Duration> = .microseconds(100)...(.milliseconds(2))
    /// Share of messages that take up to `tail` longer, so that later ones overtake them.
    package var tailRate = 0.0
    /// The longest extra delay of such messages.
    package var tail: Duration = .milliseconds(500)

    /// One node stops hearing another, which still hears it.
    package var oneWayCuts = 0.0
    /// Two nodes cannot reach each other, but both reach a third.
    package var bridgeCuts = 0.0
    /// Some paths drop datagrams and published frames, and pass exchanges.
    package var halfOpenLinks: Double = 0
    /// The cluster is cut into two parts.
    package var splits = 0.0
    /// Probability for each run that the cluster begins in two parts which have never met.
    package var earlySplits = 0.0
    /// Probability for each run that the only seed is a host name with the addresses of all nodes, running or not.
    /// Otherwise the seeds are the addresses of the first three nodes.
    package var hostNames = 0.0
    /// Probability for each run that memories are short: members that left, and failed ones without data, are remembered
    /// for 5 s only. The waits at a start last 5 s too, and cuts last longer.
    package var shortMemory = 0.0
    /// How long cuts last in runs with short memories.
    static let longCutTime: ClosedRange<Duration> = .seconds(1)...(.seconds(30))
    /// How long a cut lasts.
    package var cutTime: ClosedRange<Duration> = .milliseconds(500)...(.seconds(25))

    /// A process dies and is started again.
    package var crashes = 0.0
    /// How long a process is down. Many other faults last as long.
    package var downTime: ClosedRange<Duration> = .milliseconds(100)...(.seconds(15))
    /// All processes die at once.
    package var powerLosses = 0.0
    /// Most processes are started again within a second.
    package var joinStorms = 0.0
    /// A process says farewell and is started again.
    package var leaves = 0.0
    /// A node says farewell for good, and its database is thrown away. Another node takes its place.
    package var departures = 0.0
    /// A process is paused.
    package var pauses = 0.0
    /// How long a pause lasts.
    package var pauseTime: ClosedRange<Duration> = .milliseconds(100)...(.seconds(8))
    /// Share of the nodes that are ever paused.
    package var pausedShare = 1.0
    /// Probability for each first sync that its donor dies in the middle of it.
    package var donorDeaths = 0.0
    /// Probability for each run that a page has only a few rows, so that small databases come by bulk loads.
    package var smallPages: Double = 0
    /// Probability for each commit of a bulk load that the process dies around it.
    package var loadCrashes: Double = 0

    /// A wall clock jumps by up to a day in either direction, and is set right after a while.
    package var clockJumps = 0.0
    /// The machines whose clocks may be wrong lose power together. They boot in 1970, at their last shutdown, or one of them
    /// a year ahead. Each clock steps to the true time when its link returns.
    package var clockBoots = 0.0
    /// Probability for each of the `clockBoots` that the machines are switched off in turn instead. Those whose clocks may be
    /// wrong then boot first, and meet only each other.
    package var closingTimes: Double = 0
    /// A machine gets an old image of its own disk, perhaps one from within an outage. It boots without a link and with any
    /// clock, takes creates, and may lose its power before the link is back.
    package var oldImages: Double = 0
    /// For half a minute one node runs, and the others visit it one at a time.
    package var turns: Double = 0
    /// Probability for each clock that may be wrong that it is wrong for good, by up to a day.
    package var wrongClocks = 0.0
    /// Probability for each run that any clock may be wrong. Otherwise fewer than half may be.
    package var anyClock = 0.0
    /// A wall clock stands still for a while.
    package var clockFreezes = 0.0
    /// How much a wall clock may be fast or slow for good, in parts per million.
    package var drift = 0
    /// How far a wall clock may be from the true time at the start.
    package var clockSpread: Duration = .zero

    /// Each commit on a disk takes up to `slowCommit` for a while.
    package var slowDisks = 0.0
    /// The longest commit on a slow disk.
    package var slowCommit: Duration = .milliseconds(300)
    /// No commit of a disk ends for up to 20 s. Clients give their writes up, and repeat them on another node.
    package var hangingDisks = 0.0
    /// A disk is full for a while, so that commits fail.
    package var fullDisks = 0.0
    /// Some reads, writes and syncs of a disk fail for a while. This and the next five faults need `StoreKind.sqlite`.
    package var badDisks = 0.0
    /// Probability for each run that the nodes have `synchronous: normal`, so that a power cut takes their last commits.
    package var unsyncedCommits: Double = 0
    /// Probability for each commit that is sent before its sync that a power cut takes it.
    package var lostSyncs: Double = 0
    /// A bit of the stored files is flipped.
    package var bitFlips = 0.0
    /// A bit in the text of a todo is flipped on a disk. SQLite's integrity check does not notice it.
    package var textFlips = 0.0
    /// Another program writes to the database of a node, which runs or not.
    package var outsideWrites = 0.0
    /// A node is stopped and started on a copy of another node's database. The operator notices and gives it a new one.
    package var copiedDatabases = 0.0
    /// A node is stopped and started on an older copy of its own database.
    package var restoredBackups = 0.0

    /// A node is restarted under another name, with its database and at its address.
    package var renames = 0.0
    /// Two nodes are restarted at each other's addresses.
    package var addressSwaps = 0.0
    /// The machine of a running node gets another address.
    package var addressChanges = 0.0
    /// A process dies, and its database is lost.
    package var lostDisks = 0.0
    /// A node goes for good, without a farewell or a replacement.
    package var goneNodes = 0.0
    /// Probability for each run that the seeds go for good soon after the start.
    package var goneSeeds = 0.0
    /// A node starts while it can reach no other, until it stops waiting for others.
    package var lonelyStarts = 0.0

    /// Probability for each run that rounds of GC are 1 s apart. Clients then also delete todos for good.
    package var quickGC = 0.0
    /// Probability for each run that tombstones have a retention: 15 s in half of these runs, and a week in the others.
    package var keptDeletes: Double = 0
    /// Probability for each run that nodes evict a replica that is down for 2 s.
    package var shortRetention = 0.0
    /// A node is down or cut off, is evicted, and comes back with its database.
    package var evictions = 0.0
    /// A node leaves the roster, stops, and comes back with its database.
    package var retirements = 0.0
    /// Share of changes that arrive once more, up to 20 s late.
    package var lateChanges = 0.0

    /// A machine is put back to a snapshot, with its old node id. It starts alone, and evicts the others.
    package var snapshots = 0.0
    /// Some nodes lose their disks, and start together while the seeds with the data are silent.
    package var silentSeeds = 0.0
    /// All nodes are replaced by empty ones, one after the other.
    package var replacements = 0.0
    /// Share of the clients' keys that are those of records. Each start of a node then has another declaration,
    /// and some processes die while they make their tables.
    package var records = 0.0
    /// Share of the writes of a record's text that also edit a set. Some of them set the counter, or have `?create=true`.
    package var sets: Double = 0
    /// Share of the records that get neither a counter nor a set. Clients create them as with a generated id, or by a `PATCH`.
    package var plainRecords: Double = 0
    /// Share of the seeds with `sets` whose records are full after a few elements. Their clients also keep filling one record.
    package var smallLimits: Double = 0.5
    /// A client that carries its token from node to node writes. Some of its writes wait for a majority, and some have a
    /// time to live.
    package var sessions = 0.0
    /// A client sends a request with an `Idempotency-Key`, and repeats it up to three times on any nodes.
    package var repeats: Double = 0
    /// An operator adds a key, uses it, and removes the old one.
    package var keyRotations = 0.0

    /// A client writes `burstWrites` todos to one node at once.
    package var bursts = 0.0
    /// Writes of one burst.
    package var burstWrites = 200
    /// Clients write `overloadWrites` todos within about a second, and one node is too slow for its share.
    package var overloads = 0.0
    /// Writes of one overload.
    package var overloadWrites = 2_000

    /// No faults, and delays of 0.1 to 2 ms.
    package init() {}

    /// Whether a wall clock may be far from the true time.
    var touchClocks: Bool { clockJumps > 0 || clockFreezes > 0 || wrongClocks > 0 || clockBoots + oldImages > 0 }

    /// Whether packets are lost, late, damaged or doubled, and nothing else goes wrong. Bursts of writes are allowed.
    var onlyTouchPackets: Bool {
        var others = self
        (others.loss, others.duplication, others.corruption, others.tailRate) = (0, 0, 0, 0)
        (others.delay, others.tail, others.bursts, others.burstWrites) = (
            Faults().delay, Faults().tail, 0, Faults().burstWrites
        )
        return others == Faults()
    }

    /// Whether cuts are the only faults.
    var onlyTouchPaths: Bool {
        var others = self
        (others.oneWayCuts, others.bridgeCuts, others.splits, others.cutTime) = (0, 0, 0, Faults().cutTime)
        return others == Faults()
    }

    /// Whether rounds of garbage collection are frequent, and nothing goes wrong.
    var onlyCollect: Bool { self == Faults { $0.quickGC = 1 } }

    /// Whether snapshots are the only fault, with frequent rounds of garbage collection.
    var onlyRevert: Bool {
        var others = self
        others.snapshots = 0
        return snapshots > 0 && others.onlyCollect
    }

    /// Faults whose rate can be set by name.
    package static let rates: [String: any WritableKeyPath<Faults, Double> & Sendable] = [
        "loss": \.loss, "duplication": \.duplication, "corruption": \.corruption, "tails": \.tailRate,
        "one-way-cuts": \.oneWayCuts, "bridge-cuts": \.bridgeCuts, "splits": \.splits, "crashes": \.crashes,
        "power-losses": \.powerLosses, "join-storms": \.joinStorms, "leaves": \.leaves, "departures": \.departures,
        "pauses": \.pauses, "half-open-links": \.halfOpenLinks,
        "donor-deaths": \.donorDeaths, "clock-jumps": \.clockJumps, "clock-freezes": \.clockFreezes,
        "clock-boots": \.clockBoots, "closing-times": \.closingTimes, "old-images": \.oldImages, "turns": \.turns,
        "wrong-clocks": \.wrongClocks, "any-clock": \.anyClock,
        "bad-disks": \.badDisks, "bit-flips": \.bitFlips, "text-flips": \.textFlips, "slow-disks": \.slowDisks,
        "full-disks": \.fullDisks, "hanging-disks": \.hangingDisks, "outside-writes": \.outsideWrites,
        "copied-databases": \.copiedDatabases,
        "restored-backups": \.restoredBackups, "bursts": \.bursts, "overloads": \.overloads,
        "renames": \.renames, "address-swaps": \.addressSwaps,
        "address-changes": \.addressChanges, "lost-disks": \.lostDisks, "gone-nodes": \.goneNodes,
        "gone-seeds": \.goneSeeds,
        "lonely-starts": \.lonelyStarts, "short-memory": \.shortMemory, "early-splits": \.earlySplits,
        "host-names": \.hostNames, "quick-collection": \.quickGC, "short-retention": \.shortRetention,
        "kept-deletes": \.keptDeletes,
        "evictions": \.evictions, "retirements": \.retirements, "late-changes": \.lateChanges,
        "snapshots": \.snapshots, "silent-seeds": \.silentSeeds, "replacements": \.replacements,
        "key-rotations": \.keyRotations, "records": \.records, "sessions": \.sessions, "repeats": \.repeats,
        "small-pages": \.smallPages, "load-crashes": \.loadCrashes, "sets": \.sets, "small-limits": \.smallLimits,
        "unsynced-commits": \.unsyncedCommits, "lost-syncs": \.lostSyncs, "plain-records": \.plainRecords,
    ]

    /// Names of rates that are shares or probabilities. The other rates are per minute and cluster.
    package static let shares: Set<String> = [
        "loss", "duplication", "corruption", "tails", "donor-deaths", "early-splits", "host-names", "short-memory",
        "gone-seeds", "records", "small-pages", "load-crashes", "sets", "small-limits",
        "closing-times", "wrong-clocks", "any-clock", "quick-collection", "short-retention", "late-changes",
        "kept-deletes", "unsynced-commits", "lost-syncs", "plain-records",
    ]

    init(_ set: (inout Faults) -> Void) { set(&self) }
}
