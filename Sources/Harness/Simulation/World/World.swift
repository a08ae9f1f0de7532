internal import ACSCluster
package import ACSMembership
internal import ACSReplicatedData
package import ACSReplication
internal import ACSStore
package import Transport

/// What a simulated cluster consists of.
package struct WorldOptions: Sendable {
    package var nodeCount = 3
    /// The transport whose model carries all messages.
    package var transport = TransportKind.udp
    /// The kind of database that every node has.
    package var store = StoreKind.memory
    /// The faults and their rates.
    package var faults = Faults()
    /// Mechanisms that are switched off, to see which checker notices.
    package var without: Set<Mechanism> = []
    /// Settings for membership, the same for all nodes.
    package var membership = MembershipConfiguration()
    /// Settings for replication, the same for all nodes.
    package var replication = ReplicationConfiguration()
    /// Names of clusters, dealt out to the nodes in turn. All nodes have the same seeds, in all clusters.
    package var clusterNames = [ClusterTag.defaultName]
    /// Whether members tell which cluster they belong to.
    package var tellsClusters = true
    /// The processor time that one new connection takes. All nodes share one processor for this, as on one machine.
    package var setUpCost = Duration.zero
    /// Whether a large ZeroMQ cluster uses the plugin's overlay. Otherwise every node subscribes to every other one.
    package var hasOverlay = true
    /// Whether all nodes name the first one as their hub. The next two then share a site.
    package var hasHub: Bool = false
    /// Whether the sites of that hub are separate, and have records of their own.
    package var hasSeparateSites: Bool = false
    /// Whether commits are recorded and checked.
    var hasCheckers = true

    /// Three nodes over UDP with databases in memory, without faults.
    package init() {}
}

/// One cluster in one process, in virtual time, from one seed. Everything above sockets and disks is the code of the
/// service.
///
/// The same options and seed give the same trace on every run and in every build. So nothing here may
/// depend on wall time, on addresses in memory or on the order of hashed collections.
package final class World {
    enum Event {
        /// It is dropped if the node's process of that epoch has ended.
        case process(ProcessEvent, Int, epoch: Int)
        case exchange(ExchangeEvent)
        case connection(from: Int, to: Int)
        /// It is dropped if actions were cancelled after that epoch.
        case action((World) -> Void, epoch: Int)
    }

    enum ProcessEvent {
        case packet([UInt8], from: Int)
        case wake, resume, unread
        case begin, commit, answer, tell
        case resolved(String)
        case keysSaved(isDone: Bool)
        /// The store answers `.rebuild`.
        case rebuilt([EncodedRow?])
    }

    /// Without a host name the first three nodes are the seeds.
    static let seedCount = 3
    /// The only seed, where seeds are a host name.
    static let hostName = "cluster.test:7946"

    let options: WorldOptions
    /// Virtual time since the start of the world.
    package private(set) var now = EngineInstant.zero
    var generator: SeededGenerator
    /// For databases and disks only: see `diskChance`.
    var diskGenerator: SeededGenerator
    /// For outside writes, so that their rate changes no other random choice.
    var outsideGenerator: SeededGenerator
    var nodes: [SimulatedNode] = []
    /// The separate sites, that of the hub among them; empty if all nodes hold all rows.
    var siteNames: [String] = []
    var network: Network
    /// Every write of a client, for the checkers of data.
    package internal(set) var ledger = ClientLedger()
    /// What was collected, for the checkers of data.
    var graveyard = Graveyard()
    var traces: TraceLedger = TraceLedger()
    var tallies: TallyLedger
    var repeats: RepeatLedger
    var lives: LifeLedger = LifeLedger()
    /// What the checkers let pass, and why.
    var excuses: ExcuseLedger = ExcuseLedger()
    /// The requests of clients with tokens, and what the checkers know of them.
    var sessions: SessionLedger
    /// How fast writes spread; `nil` where that is not measured.
    package internal(set) var spread: Spread?
    /// How members have judged each other; `nil` where that is not recorded.
    package internal(set) var verdicts: [Verdict]?
    /// Broken promises: the first 20, and always the first of each kind.
    package internal(set) var violations: [Violation] = []
    /// Counts of what has happened.
    package internal(set) var stats = WorldStats()
    var trace = Trace()
    var exchanges: [Int: SimulatedExchange] = [:]
    var exchangeCount = 0
    /// The last stamp of each node, by its index.
    var lastTimes: [Int: Stamp] = [:]
    /// The number of each node's last start, by its index.
    var lastStarts: [Int: UInt64] = [:]
    /// Running members that an observer sees as failed, and since when.
    var failedViews: [FailedView: EngineInstant] = [:]
    /// How soon the nodes that were killed for good were noticed, by their index.
    package internal(set) var detections: [Int: Detection] = [:]
    /// Nodes that are gone, and that the operator has taken out of the seeds.
    var removedSeeds: Set<Int> = []
    /// See `copyDisk`.
    var hasCopiedDisks: Bool = false
    /// Databases that were evicted, or have left for good.
    var dismissed: Set<NodeID> = []
    /// All faults have ended.
    var isMended = false
    /// Nodes whose wall clocks may be wrong: see `chooseAstray`.
    var astray: Set<Int> = []
    /// Until then, tills that were switched off in turn are left to themselves. See `Faults.closingTimes`.
    var closingEnd: EngineInstant = .zero
    /// No further image is taken before then. See `Faults.oldImages`.
    var imageEnd: EngineInstant = .zero
    /// Number of writes that clients have tried.
    var writeCount = 0
    /// Number of rotations of the key that operators have begun.
    var rotationCount = 0
    /// Gets a line for each notable event, where a caller watches.
    private let watch: ((String) -> Void)?
    private var queue = EventQueue<Event>()
    /// How often actions were cancelled.
    private var actionEpoch = 0
    private(set) var hasHostName = false
    /// See `Faults.shortMemory`.
    private(set) var hasShortMemory = false
    /// See `Faults.quickGC`.
    private(set) var hasQuickGC = false
    /// See `Faults.shortRetention`.
    private(set) var hasShortRetention = false
    /// See `Faults.keptDeletes`.
    var tombstoneRetention: Duration?
    /// See `Faults.smallPages`.
    var hasSmallPages: Bool = false
    /// See `Faults.unsyncedCommits`.
    let synchronous: StoreConfiguration.Synchronous
    /// See `Faults.smallLimits`.
    var limits: RecordLimits = .standard

    /// Makes the nodes, but starts none. `watch` gets a line for each notable event.
    package init(_ options: WorldOptions, seed: UInt64, watch: ((String) -> Void)? = nil) {
        self.watch = watch
        self.options = options
        generator = SeededGenerator(seed: seed)
        diskGenerator = SeededGenerator(seed: ~seed)
        outsideGenerator = SeededGenerator(seed: seed ^ 0x6f75_7473_6964_6521)
        sessions = SessionLedger(generator: SeededGenerator(seed: seed ^ 0x7365_7373_696f_6e73))
        tallies = TallyLedger(generator: SeededGenerator(seed: seed ^ 0x7461_6c6c_6965_7321))
        repeats = RepeatLedger(generator: SeededGenerator(seed: seed ^ 0x7265_7065_6174_7321))
        var syncs = SeededGenerator(seed: seed ^ 0x756e_7379_6e63)
        synchronous = Double.random(in: 0..<1, using: &syncs) < options.faults.unsyncedCommits ? .normal : .full
        network = Network(count: options.nodeCount, hasConnections: options.transport == .zmq)
        for index in 0..<options.nodeCount {
            let name = options.clusterNames[index % options.clusterNames.count]
            let node = SimulatedNode(index: index, replica: makeDatabase(NodeID(generator.next() | 1), for: name))
            node.clusterName = name
            let spread = options.faults.clockSpread.wholeNanoseconds / 1_000_000
            node.clock.offsetMilliseconds = spread > 0 ? Int64.random(in: -spread...spread, using: &generator) : 0
            let drift = options.faults.drift
            node.clock.drift = drift > 0 ? Int.random(in: -drift...drift, using: &generator) : 0
            nodes.append(node)
        }
        for node in nodes where options.hasHub {
            node.hub = nodes[0].name
            node.site = (1...2).contains(node.index) ? "north" : nil
        }
        if options.hasSeparateSites { separate(into: usualSites(seed: seed)) }
        hasHostName = chance(options.faults.hostNames)
        for node in nodes { node.isMember = isSeed(node.index) }
        chooseAstray()
        hasShortMemory = chance(options.faults.shortMemory)
        hasQuickGC = chance(options.faults.quickGC)
        hasShortRetention = chance(options.faults.shortRetention)
        // A generator of its own leaves the other choices of a seed as they are.
        var pages: SeededGenerator = SeededGenerator(seed: seed ^ 0x7061_6765_7321)
        hasSmallPages = Double.random(in: 0..<1, using: &pages) < options.faults.smallPages
        tombstoneRetention = options.replication.tombstoneRetention
        if Double.random(in: 0..<1, using: &pages) < options.faults.keptDeletes {
            tombstoneRetention = .seconds(Bool.random(using: &pages) ? 15 : 7 * 86_400)
        }
        // Any hundred seeds in a row have the exact share.
        if options.faults.sets > 0, Double(seed % 100 * 37 % 100) < options.faults.smallLimits * 100 {
            limits = .small(using: &pages)
        }
    }

    /// Chooses the clocks that may be wrong. They are fewer than half, or all but one if they boot together; in some runs
    /// any.
    private func chooseAstray() {
        guard options.faults.touchClocks else { return }
        let all = Array(nodes.indices).shuffled(using: &generator)
        let mostCount: Int =
            options.faults.clockBoots + options.faults.oldImages > 0 ? all.count - 1 : (all.count - 1) / 2
        astray = Set(chance(options.faults.anyClock) ? all[...] : all.prefix(mostCount))
        for index in all where astray.contains(index) && chance(options.faults.wrongClocks) {
            nodes[index].clock.offsetMilliseconds = Int64.random(in: -Self.day...Self.day, using: &generator)
        }
    }

    static let day: Int64 = 86_400_000

    /// The seeds that every node is configured with.
    var seeds: [String] {
        if hasHostName { return [Self.hostName] }
        return nodes.indices.filter { isSeed($0) && !removedSeeds.contains($0) }.map { "\(SimulatedNode.address($0))" }
    }

    func isSeed(_ index: Int) -> Bool { hasHostName || index < Self.seedCount }

    func say(_ text: @autoclosure () -> String) {
        guard let watch else { return }
        let milliseconds = now.nanoseconds / 1_000_000
        let fraction = String(milliseconds % 1_000 + 1_000).dropFirst()
        watch("\(milliseconds / 1_000).\(fraction) \(text())")
    }

    /// What a right clock shows.
    var trueMilliseconds: Int64 { NodeClock().milliseconds(at: now) }

    /// A digest of everything that has happened so far.
    package var fingerprint: UInt64 { trace.value }

    // MARK: Time

    /// Handles all events up to `end`.
    package func run(until end: EngineInstant) {
        while let next = queue.earliest, next <= end {
            now = max(now, next)
            while let event = queue.takeDue(at: now) { handle(event) }
        }
        now = end
    }

    func schedule(_ event: Event, in delay: Duration) { queue.add(event, at: now + max(.zero, delay)) }

    func schedule(_ event: Event, at instant: EngineInstant) { queue.add(event, at: max(now, instant)) }

    /// Schedules an event of the node's current process.
    func schedule(_ event: ProcessEvent, on index: Int, in delay: Duration) {
        schedule(.process(event, index, epoch: nodes[index].epoch), in: delay)
    }

    /// Schedules `action`.
    package func perform(in delay: Duration, _ action: @escaping (World) -> Void) {
        schedule(.action(action, epoch: actionEpoch), in: delay)
    }

    /// Schedules an action that is dropped if the node's current process ends before.
    func perform(in delay: Duration, whileRunning index: Int, _ action: @escaping (World) -> Void) {
        let epoch = nodes[index].epoch
        perform(in: delay) { world in if world.nodes[index].epoch == epoch { action(world) } }
    }

    /// Drops all actions that `perform` has scheduled.
    func cancelActions() { actionEpoch += 1 }

    /// The instant `time` before now, at the earliest the start of the world.
    func ago(_ time: Duration) -> EngineInstant { now + (.zero - time) }

    /// `true` with this probability.
    package func chance(_ probability: Double) -> Bool {
        probability > 0 && Double.random(in: 0..<1, using: &generator) < probability
    }

    func pick(_ range: Range<Int>) -> Int { Int.random(in: range, using: &generator) }

    private func handle(_ event: Event) {
        stats.events += 1
        switch event {
        case .process(let event, let index, let epoch): if nodes[index].epoch == epoch { handle(event, on: index) }
        case .exchange(let event): handle(event)
        case .connection(let from, let to): proceedConnection(from, to)
        case .action(let action, let epoch): if epoch == actionEpoch { action(self) }
        }
    }

    private func handle(_ event: ProcessEvent, on index: Int) {
        switch event {
        case .packet(let content, let from): deliver(content, from: from, to: index)
        case .wake:
            guard let process = nodes[index].process, process.wakeAt == now else { return }
            process.wakeAt = nil
            if !process.isPaused { tick(index) }
        case .resume: resume(index)
        case .unread: readUnread(index)
        case .begin: beginTransaction(index)
        case .commit: finishCommit(index)
        case .answer: answerOldest(index)
        case .tell: tell(index)
        case .rebuilt(let rows):
            feed(.rebuilt(rows), to: index)
            takeChanges(index)
            settle(index)
        case .resolved(let seed): finishResolving(seed, by: index)
        case .keysSaved(let isDone): order(.keysSaved(isDone: isDone), on: index)
        }
    }
}
