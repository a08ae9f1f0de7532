internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Transport

/// Keeps `ServingGate` and `Positions` in step with the core, so that requests can read them without a call of the driver.
///
/// Its functions only read the core. Without `inout` the compiler copies the whole core for a question.
struct GateKeeper {
    private let gate: ServingGate
    private let positions: Positions
    /// Whether the node was not serving before the present input, or has stopped with it. The gate of a node that goes on
    /// serving is left alone, since setting it takes a lock.
    private var mayMove: Bool = false
    /// As of the last input.
    private var damageCount: Int = 0
    /// Whether the gate names missing replicas.
    private var lacksWrites: Bool = false

    init(gate: ServingGate, positions: Positions) {
        self.gate = gate
        self.positions = positions
    }

    /// Call this before each input.
    mutating func beginInput() { mayMove = !gate.isOpen }

    /// The core has stopped serving.
    mutating func noteUnavailable() { mayMove = true }

    /// Call this after the effects of each input. `isTurn`: it was a tick, or a message of membership.
    mutating func endInput(of core: inout NodeCore, at moment: Moment, isTurn: Bool) {
        if isTurn || lacksWrites || mayMove { noteMissingReplicas(of: &core, renews: isTurn || mayMove) }
        if mayMove || moment.damageCount != damageCount { positions.forgetHeld() }
        damageCount = moment.damageCount
        if mayMove { setGate(by: &core, at: moment) }
    }

    /// `renews`: also if the gate has names already, which costs more than the question whether there are any.
    @inline(never)
    private mutating func noteMissingReplicas(of core: inout NodeCore, renews: Bool) {
        let lacks: Bool = core.replication.mayLackWrites
        guard lacks != lacksWrites || lacks && renews else { return }
        lacksWrites = lacks
        gate.missingReplicas = lacks ? core.replication.missingReplicas : []
    }

    /// Opens the gate, or gives it the reason why the node does not serve.
    @inline(never)
    func setGate(by core: inout NodeCore, at moment: Moment) { gate.set(core.unavailability(at: moment)) }

    /// Notes up to which time the node has the writes of all replicas.
    @inline(never)
    func noteCompleteData(of core: inout NodeCore, at moment: Moment, in store: Store) {
        guard let age = core.replication.ageOfCompleteData(at: moment.time) else { return }
        // Whole seconds, so that the history notes it once a second at most.
        gate.caughtUpTo.value = (store.wallMilliseconds - Int64(age / .milliseconds(1))) / 1_000 * 1_000
    }
}
