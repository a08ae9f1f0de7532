internal import ACSCluster
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import Logging
internal import Transport

/// Drives the `Timekeeper` of a node that stands alone, and sweeps by its time.
actor StandaloneTime {
    private var keeper: Timekeeper
    private var log: ReplicationLog
    private let clock: HeldClock
    private let store: Store

    init(clock: HeldClock, store: Store, logger: Logger) {
        keeper = clock.timekeeper
        self.clock = clock
        self.store = store
        log = ReplicationLog(logger: logger, clock: clock)
    }

    /// Runs until cancelled. The next second tries again after a failure, whose cause the upkeep reports.
    func run() async {
        repeat {
            let now: EngineInstant = clock.engine.now
            for effect in keeper.advance(clock.machineMilliseconds, replicaCount: 0, at: now) { await carryOut(effect) }
            let confirmed: Int64 = store.confirmedMilliseconds
            // The database may be that of a cluster, whose other replicas have to be asked.
            guard store.nextSweep ?? .max <= confirmed,
                store.gc.state.roster.replicas.allSatisfy({ $0.nodeID == store.nodeID })
            else { continue }
            try? await store.reportExpiries()
            try? await store.sweep(upTo: confirmed)
        } while await SecondTick.next()
    }

    /// Call this before the store closes.
    func save() async { await carryOut(keeper.save(at: clock.engine.now)) }

    private func carryOut(_ effect: Timekeeper.Effect) async {
        switch effect {
        case .hold(let hold): clock.set(hold)
        case .save(let time): _ = try? await store.collect(.keep(time))
        case .shift(let shift):
            let isDone: Bool = (try? await store.shiftExpiries(shift)) != nil
            keeper.expiriesShifted(isDone: isDone, at: clock.engine.now)
        case .report(let state):
            clock.note(state)
            log.note(state, at: clock.engine.now)
        }
    }
}
