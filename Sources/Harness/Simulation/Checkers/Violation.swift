/// A broken promise.
package struct Violation: Hashable, Sendable, CustomStringConvertible {
    /// The promise that was broken.
    package enum Checker: String, Sendable, CaseIterable {
        /// An acknowledged write is gone, and no later write has replaced it.
        case lostWrite = "lost write"
        /// A deleted todo is back, although no client created it again.
        case resurrection
        /// A node had to enter as a guest, or gave up a todo, although the cluster had to wait for it.
        case guest = "needless guest"
        /// Tombstones stay although all replicas are well.
        case tombstones
        /// A replica holds something that no client wrote.
        case inventedWrite = "invented write"
        /// Replicas still differ although everything has been well for long enough.
        case notEqual = "not equal"
        /// Equal replicas have different fingerprints, or different replicas have equal ones.
        case fingerprint
        /// A member was declared failed although it was up, reachable, and never paused for more than 3 s.
        case falseFailure = "false failure"
        /// A member was suspected although it was well and reachable, at least through other nodes, and no packet was
        /// lost.
        case falseSuspicion = "false suspicion"
        /// A node has members or writes of another cluster.
        case merged = "merged clusters"
        /// A separate site has got a key of another one, or a message of replication that is not from its hub.
        case separation
        /// Some node does not see all others as alive, or is not open and synced, although everything has been well.
        case notWhole = "not whole"
        /// A node shows less than it has shown before, or than it has told a client.
        case view
        /// A node says that it is synced, or that it does not lag behind a member, without what that member has had for
        /// long.
        case sync
        /// A node served clients as synced without what all other open nodes had when it started.
        case staleStart = "stale start"
        /// A node is not open, although it has been well for long and could reach an open node.
        case lateStart = "late start"
        /// A node left and said that the others have all its acknowledged writes, but they do not.
        case leaving
        /// A write did not reach every node soon enough, although only packets were lost or only paths were cut.
        case lateWrite = "late write"
        /// A write that waited for a disk has won over a newer, acknowledged one, or its client got no answer for long.
        case hangingDisk = "hanging disk"
        /// The store failed although its disk did not, or SQLite finds its files damaged.
        case store
        /// A node lacks the key that another one seals with, although no command on keys had leave to cut it off.
        case cutOff = "cut off"
        /// A change of the key has failed without a fault, or a node does not learn which key it lacks.
        case rotation
        /// A node has served a request with a token, and lacks a write of that token.
        case token
        /// Fewer databases have a write than its answer says, or they are no majority.
        case concern = "write concern"
        /// A sweep has ended a record that was renewed in time, or that has not expired by the true time.
        case expiry
        /// A node has evicted a member by itself, beside fewer than half of the members.
        case eviction
        /// The records of batches end with a part of one batch.
        case batch
        /// A counter has lost an increment, or has one that it should not have.
        case counter
        /// A request with a key has counted twice or not at all, or its repeat has undone a later write.
        case repeats = "repeat"
        /// A value of a collection with history was overwritten unseen, and is no listed conflict.
        case trace
        /// A queue holds more than its limit.
        case queueBound = "queue bound"
        /// A table of a core holds more than its limit.
        case memoryBound = "memory bound"
        /// A core neither waits nor makes progress.
        case busyLoop = "busy loop"
        /// See `ReplicationEngine.brokenInvariants`.
        case invariant
        /// A stamp or the number of a start is not later than an earlier one of the same node, or a stamp is not later
        /// than the one that it replaces. Or a stamp is far from the true time although its node hears enough right
        /// clocks. Or nodes in 1970 that reach only each other keep different times.
        case clock
        /// Two acknowledged writes to one register are far apart in time, and the earlier one has the later stamp.
        case disorder
    }

    /// The promise that was broken.
    package var checker: Checker
    /// Names of nodes and todos, for people.
    package var detail: String
    /// Virtual time since the start of the run.
    package var at: Duration

    /// Promise, time and detail in one line.
    package var description: String { "\(checker.rawValue) at \(at): \(detail)" }
}
