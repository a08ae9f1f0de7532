/// Counts of what happened in a world.
package struct WorldStats: Hashable, Sendable {
    /// Events that were handled.
    package var events = 0
    /// Packets that nodes sent.
    package var packets = 0
    /// Their bytes, without the headers of the network.
    package var packetBytes = 0
    /// Packets that the simulated network lost, but not the datagrams on cut paths.
    package var lostPackets = 0
    /// Connections of ZeroMQ that were set up: links and subscriptions.
    package var connections = 0
    /// Processes that have ended, those that said farewell included.
    package var crashes = 0
    /// How often an observer saw a member as failed.
    package var failures = 0
    /// Those of `failures` whose member ran and had never been paused.
    package var healthyFailures = 0
    /// Those of `failures` without a good reason. Each is a violation.
    package var falseFailures = 0
    /// Members that were declared failed while they ran, and that the observer saw alive again later.
    package var returns = 0
    /// The longest of these returns, counted from when both nodes were running again.
    package var slowestReturn: Duration = .zero
    /// How often an observer saw a member as suspect.
    package var suspicions = 0
    /// Broken promises, also those beyond the ones that `World.violations` keeps.
    package var violations = 0
    /// Datagrams that the checksum found damaged.
    package var damagedPackets = 0
    /// Bytes of messages in exchanges.
    package var exchangeBytes = 0
    /// Walks that ended, well or not.
    package var walks = 0
    /// Walks that failed.
    package var failedReconciliations = 0
    /// Deltas that a store has rebuilt.
    package var rebuiltDeltas: Int = 0
    /// Attempts at that which have failed.
    package var mismatchedDeltas: Int = 0
    /// Executions of keyed requests beyond the first of each.
    package var repeatedExecutions: Int = 0
    /// Commits of all databases.
    package var commits = 0
    /// Those that were sent before their sync.
    package var earlyCommits: Int = 0
    /// Rounds of garbage collection that ended well.
    package var rounds = 0
    /// How often a node took over a floor as a guest.
    package var entries = 0
    /// Todos that guests set aside.
    package var rescued = 0
    /// How often the operator had to decide about a doubtful floor.
    package var disputes = 0
    /// How often the keyring of a node changed.
    package var keyChanges = 0
    /// How often a node has attached itself to its hub.
    package var attachments: Int = 0
    /// Faults that struck.
    package var faults = 0
}
