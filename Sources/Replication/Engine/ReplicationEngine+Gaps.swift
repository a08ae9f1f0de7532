internal import ACSReplicatedData
internal import Transport

/// Holes in the streams of other nodes, and gap pull: a receiver that misses a few numbers asks their origin for them.
/// The origin keeps its latest changes for a while.
///
/// A pull costs one round trip and the lost bytes. A reconciliation costs three round trips and the sums on the way down, and
/// repairs what pulls did not bring.
///
/// Where changes spread as an epidemic, a heartbeat reaches only some peers. A node that the epidemic missed would see
/// the hole only when a heartbeat of the writer reaches it. So heartbeats also tell the heads of other nodes' streams.
/// Such a head is hearsay: it leads to pulls from the writer, and is forgotten when they bring nothing. A node that
/// does not reach the writer reconciles with the teller (`ToldHeads`). A node passes on only heads of changes that it has
/// received itself. So an invented head goes no further than the nodes it was sent to.
extension ReplicationEngine {
    /// Starts or stops the timer after which a hole in this origin's stream leads to a pull, and later to a reconciliation.
    mutating func noteGap(_ origin: NodeID, at now: EngineInstant) {
        switch streams.update(origin, { $0.noteGap(at: now) }) ?? .none {
        case .none: break
        case .closed(let afterPull): if afterPull { stats.pulledGaps += 1 }
        case .opened:
            stats.gaps += 1
            let first = now + generator.duration(in: configuration.pullDelay)
            streams.update(origin) { $0.planPulls(from: first) }
            if !isArmed(origin) { table.setTimer(origin, at: first) }
        case .stays:
            // The timer is set again whenever nothing is under way: it may have run out while no reconciliation could begin.
            guard !isArmed(origin), let followed = streams[origin] else { return }
            table.setTimer(origin, at: max(followed.nextPull, now + configuration.gapGrace))
        }
    }

    private func isArmed(_ origin: NodeID) -> Bool { table.hasTimer(origin) || reconciliations.isWalking(origin) }

    mutating func advanceGaps(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        let due = table.takeTimers(at: now)
        // A node that awaits its donor would discard the answer to a pull.
        guard !awaitsDonor(summary) else { return [] }
        return due.compactMap { node in streams[node]?.gapSince.flatMap { advanceGap(node, since: $0, at: now) } }
    }

    /// The timer of a hole has run out: sends a pull, or asks for a reconciliation.
    private mutating func advanceGap(_ node: NodeID, since: EngineInstant, at now: EngineInstant) -> Effect? {
        guard let peer = table[node] else { return nil }
        let parked: Set<UInt64> = inbox.numbers(from: node, patience: configuration.pullTimeout, at: now)
        let step =
            reconciliations.isWalking(node)
            ? nil
            : streams.update(node) {
                $0.takePull(without: parked, limit: configuration.maxPulls, timeout: configuration.pullTimeout, at: now)
            } ?? nil
        switch step {
        case .wait(let instant): table.setTimer(node, at: instant)
        case .ask(let ranges):
            table.setTimer(node, at: now + configuration.pullTimeout)
            return streams[node].map(\.start).map { pull(ranges, of: StreamID(origin: node, start: $0), from: peer) }
        case nil:
            // Only other peers tell of later changes, and pulls from the origin have brought none.
            if streams.update(node, { $0.forgetHeard() }) == true {
                noteGap(node, at: now)
            } else if since + configuration.gapGrace <= now {
                wantWalk(.hole, with: node, at: now)
            } else {
                table.setTimer(node, at: since + configuration.gapGrace)
            }
        }
        return nil
    }

    mutating func pull(_ ranges: [ClosedRange<UInt64>], of stream: StreamID, from peer: ReplicationPeer) -> Effect {
        stats.sentPulls += 1
        return .send(ReplicationMessage.encode(.init(stream: stream, ranges: ranges)), to: peer.address)
    }

    /// A peer lacks broadcasts of this node. Only peers are answered, with at most `maxPullBytesPerSecond` in all.
    mutating func receive(_ pull: ReplicationMessage.Pull, from sender: PeerAddress, at now: EngineInstant) -> [Effect]
    {
        guard pull.stream == own.id, peers.contains(where: { $0.address == sender }) else { return [] }
        stats.receivedPulls += 1
        let messages = own.messages(for: pull, at: now)
        stats.answeredPulls += messages.count
        return messages.flatMap { message -> [Effect] in
            pieces(of: message)?.map { .send($0, to: sender) } ?? [push(message, reachesEveryone: true, to: [sender])]
        }
    }

    /// A peer tells the heads of other nodes' streams. A stream that is not followed yet has to be announced by its
    /// origin. A hole of more numbers than one pull may ask for shows by the stream's own numbers.
    mutating func note(_ heads: [ReplicationMessage.StreamHead], at now: EngineInstant) {
        for told in heads.prefix(configuration.maxHeads) {
            let origin = told.stream.origin
            guard table.has(origin), streams[origin]?.start == told.stream.start,
                streams.update(origin, { $0.noteHeard(told.head) }) == true
            else { continue }
            noteGap(origin, at: now)
        }
    }
}
