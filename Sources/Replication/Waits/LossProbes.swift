internal import Transport

/// Decides when a waiting write is sent again to a replica that has not confirmed it, as TCP's tail loss probe does.
///
/// A lost change would otherwise show only by the next heartbeat, and a lost confirmation by the next question. On a link
/// of 20 ms, these take five to ten round trips.
struct LossProbes: Sendable {
    /// The message with this number and the question go to the peer again.
    struct Probe {
        let peer: ReplicationPeer
        let head: UInt64
    }

    /// The number whose confirmation is being timed.
    private struct Timed: Sendable {
        let head: UInt64
        let since: EngineInstant
        var probeCount: Int = 0
    }

    private struct Link: Sendable {
        /// The usual time until a confirmation, with the peer's commit; `nil`: none has come yet. It is no `Duration`, whose
        /// products and quotients would cost each write 10,000 instructions.
        var usualNanoseconds: Int64?
        var timed: Timed?

        var nextProbe: EngineInstant? {
            guard let usual = usualNanoseconds, let timed, timed.probeCount < LossProbes.maxCount else { return nil }
            let pause: Int64 = usual * 3 / 2 + LossProbes.marginNanoseconds
            return timed.since + .nanoseconds(pause * Int64(timed.probeCount + 1))
        }

        /// A loss makes a sample too long and never too short, so the estimate rises slowly and falls fast.
        mutating func note(sample: Duration) {
            let taken: Int64 = sample.wholeNanoseconds
            usualNanoseconds = usualNanoseconds.map { $0 + (taken - $0) / (taken < $0 ? 2 : 16) } ?? taken
        }
    }

    /// A larger message is left to pulls, since a peer that is only slow would get it in vain.
    static let maxMessageBytes: Int = 1_200
    private static let maxCount: Int = 3
    /// Commits vary by about this much.
    private static let marginNanoseconds: Int64 = 10_000_000

    private var links: [NodeID: Link] = [:]
    private(set) var nextDeadline: EngineInstant?

    mutating func handle(_ change: PeerTable.Change) { for node in change.moved + change.gone { links[node] = nil } }

    /// Returns the probes that are due. `awaited`: the last number that a write waits for; 0: none does. `confirmed`: how far
    /// each of the `replicas` has stored this node's stream.
    mutating func advance(
        awaiting awaited: UInt64, of replicas: [NodeID], confirmed: [UInt64], _ table: PeerTable, at now: EngineInstant
    ) -> [Probe] {
        var probes: [Probe] = []
        nextDeadline = nil
        for (node, stored) in zip(replicas, confirmed) where table.has(node) && !table.star.isDistant(node) {
            var link: Link = links[node] ?? Link()
            if let timed = link.timed, timed.head <= stored {
                link.note(sample: now - timed.since)
                link.timed = nil
            }
            link.timed = stored < awaited ? link.timed ?? Timed(head: awaited, since: now) : nil
            if let due = link.nextProbe, due <= now, let peer = table[node], let head = link.timed?.head {
                probes.append(Probe(peer: peer, head: head))
                // After a pause of the process, several are due at once.
                while link.nextProbe.map({ $0 <= now }) == true { link.timed?.probeCount += 1 }
            }
            nextDeadline = EngineInstant.earlier(nextDeadline, link.nextProbe)
            links[node] = link
        }
        return probes
    }
}
