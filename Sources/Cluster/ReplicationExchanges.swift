internal import Replication
internal import Transport

/// The exchanges of replication: walks, and pushes of changes that are too large to broadcast, opened by this node or
/// by a peer.
///
/// Each exchange is a small state machine. Its functions pass messages to the engine, append the exchange's steps to
/// `out`, and return the engine's effects.
struct ReplicationExchanges: Sendable {
    private enum Talk: Sendable {
        case leading(ReplicationPeer, Walking?)
        case pushing
        /// The peer's first message is awaited.
        case serving
        case following(Walking, of: ServedWalk)
        /// The rows of a push are being merged.
        case merging(ReplicationEngine.MergeToken)
        /// The peer has its answer, and may push more.
        case served
    }

    /// A walk that a peer leads: the peer's node, and when the walk began.
    private struct ServedWalk: Sendable {
        let node: NodeID
        let began: EngineInstant
    }

    /// Time for a peer to send its next message, or to take one of this node's. A busy disk may need some of it. If a
    /// donor takes longer, this node turns to another one.
    private static let stepLimit: Duration = .seconds(10)

    private let node: NodeID
    private let maxServedWalks: Int
    private var talks = Conversations<Talk>(on: .replication)
    private var pushes = PushQueues()
    private var servedWalks: Set<ExchangeID> = []
    /// Exchanges that wait for a merge.
    private var merges: [ReplicationEngine.MergeToken: ExchangeID] = [:]
    /// When each exchange began. The reading of a clock in it may have waited that long.
    private var began: [ExchangeID: EngineInstant] = [:]
    private(set) var traffic = ExchangeTraffic()

    init(node: NodeID, maxServedWalks: Int) {
        self.node = node
        self.maxServedWalks = maxServedWalks
    }

    var nextDeadline: EngineInstant? { talks.nextDeadline }

    var occupancy: [Occupancy] {
        [
            Occupancy("exchanges of replication", talks.count, limit: Conversations<Talk>.limit),
            Occupancy("walks served", servedWalks.count, limit: maxServedWalks), pushes.occupancy,
        ]
    }

    // MARK: - Openings

    mutating func walk(
        with peer: ReplicationPeer, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        guard !talks.isFull else { return engine.walkFailed(with: peer.nodeID, .exchange(.busy), at: moment.time) }
        out.append(.dial(talks.dial(peer.address, .leading(peer, nil)), peer.address))
        return []
    }

    mutating func push(_ message: [UInt8], to peers: [PeerAddress], _ out: inout [NodeCore.Effect]) {
        for peer in peers where pushes.add(message, for: peer) {
            if talks.isFull {
                pushes.drop(peer)
            } else {
                out.append(.dial(talks.dial(peer, .pushing), peer))
            }
        }
    }

    mutating func accept(
        _ id: ExchangeID, from peer: PeerAddress, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        guard !talks.isFull else { return out.append(.abandon(id)) }
        talks.accept(id, from: peer, .serving, until: now + Self.stepLimit)
        began[id] = now
        out.append(.exchange(id, ExchangeStep(then: .receive)))
    }

    // MARK: - Inputs

    /// `intake` tells whether a message has just arrived, and so shows its sender's clock.
    mutating func take(
        _ input: ExchangeInput, of id: ExchangeID, _ engine: inout ReplicationEngine, _ intake: ChangeIntake,
        _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        do throws(WalkError) {
            switch input {
            case .opened: return open(id, engine, moment, &out)
            case .sent(let byteCount):
                traffic.sentBytes += byteCount
                talks.sent(id, until: moment.time + Self.stepLimit)
            case .received(let message):
                let isFresh = began[id].map { intake.isFresh(since: $0, at: moment.time) } ?? false
                return try receive(message, id, &engine, isFresh: isFresh, moment, &out)
            case .answered(let answer): return try answered(answer, id, &engine, moment, &out)
            case .storeFailed: try storeFailed(id, &engine, at: moment.time, &out)
            case .ended(let error):
                defer { remove(id) }
                return end(id, .exchange(error ?? .closed), isProper: error == nil, &engine, moment, &out)
            }
            return []
        } catch {
            return abandon(id, error, &engine, moment, &out)
        }
    }

    private mutating func abandon(
        _ id: ExchangeID, _ error: WalkError, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        let effects = end(id, error, isProper: false, &engine, moment, &out)
        remove(id)
        out.append(.abandon(id))
        return effects
    }

    /// Handles the end of a merge. Returns `false` if no exchange waited for it.
    mutating func merged(
        _ token: ReplicationEngine.MergeToken, isDone: Bool, isSynced: Bool, at now: EngineInstant,
        _ out: inout [NodeCore.Effect]
    ) -> Bool {
        guard let id = merges.removeValue(forKey: token) else { return false }
        guard case .merging? = talks.take(id) else { return true }
        if isDone {
            answerPush(id, isSynced: isSynced, at: now, &out)
        } else {
            if let peer = talks.peer(of: id) { out.append(.emit(.serveFailed(peer, .store))) }
            remove(id)
            out.append(.abandon(id))
        }
        return true
    }

    /// Ends the exchanges whose peers have missed their deadlines.
    mutating func expire(
        _ engine: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        var effects: [ReplicationEngine.Effect] = []
        for id in talks.takeDue(at: moment.time) {
            effects += abandon(id, .exchange(.noAnswer), &engine, moment, &out)
        }
        return effects
    }

    private mutating func open(
        _ id: ExchangeID, _ engine: ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        switch talks.take(id) {
        case .leading(let peer, nil):
            let (walking, turn) = Walking.initiator(
                node: node, wallMilliseconds: UInt64(clamping: moment.wallMilliseconds),
                errand: engine.errand(with: peer))
            guard case .step(let step) = turn else { return [] }
            began[id] = moment.time
            follow(step, id, .leading(peer, walking), at: moment.time, &out)
        case .pushing: sendNextPush(id, at: moment.time, &out)
        case .leading, .serving, .following, .merging, .served, nil: break
        }
        return []
    }

    private mutating func receive(
        _ bytes: [UInt8], _ id: ExchangeID, _ engine: inout ReplicationEngine, isFresh: Bool, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) throws(WalkError) -> [ReplicationEngine.Effect] {
        traffic.receivedBytes += bytes.count
        guard let peer = talks.peer(of: id), let talk = talks.take(id) else { return [] }
        do throws(WalkError) {
            switch talk {
            case .leading(let donor, .some(var walking)):
                let message = try Self.decode(bytes, engine.versions)
                if case .accepted(let wallMilliseconds, let heads) = message {
                    if isFresh { engine.noteClock(of: donor.nodeID, wallMilliseconds, at: moment.time) }
                    engine.walkAccepted(by: donor.nodeID, heads, summary: moment.summary, at: moment.time)
                }
                if case .collection(let state) = message { engine.noteState(state, of: donor.nodeID) }
                switch try walking.received(message) {
                case .step(let step):
                    let step = step.vetted(by: engine, with: donor.nodeID, at: moment.time)
                    follow(step, id, .leading(donor, walking), at: moment.time, &out)
                case .finished(let messages, let outcome):
                    close(id, sending: messages, at: moment.time, &out)
                    return engine.walkFinished(
                        with: donor.nodeID, outcome, summary: moment.summary, at: moment.time)
                }
            case .pushing:
                // The answer confirms that the peer has stored the changes.
                talks.put(.pushing, id)
                sendNextPush(id, at: moment.time, &out)
            case .serving:
                let message = try Self.decode(bytes, engine.versions)
                switch message {
                case .push(let push): return take(push, talk, id, &engine, moment, &out)
                case .open, .foreignOpen:
                    if case .open(let open) = message {
                        if isFresh { engine.noteClock(of: open.node, open.wallMilliseconds, at: moment.time) }
                        if !open.cluster.isForeign(to: moment.cluster) { engine.noteOpened(open, at: moment.time) }
                    }
                    try serve(message, id, from: peer, &engine, moment, &out)
                case .sums, .digests, .rows, .wants, .finish, .done, .refusal, .accepted, .cluster, .collection,
                    .proposal, .refused:
                    throw .malformed
                }
            case .served:
                guard case .push(let push) = try Self.decode(bytes, engine.versions) else { throw .malformed }
                return take(push, talk, id, &engine, moment, &out)
            case .following(var walking, let served):
                let turn = try walking.received(Self.decode(bytes, engine.versions))
                follow(turn, id, walking, served, &engine, from: peer, at: moment.time, &out)
            case .leading(_, nil), .merging: break
            }
            return []
        } catch {
            talks.put(talk, id)
            throw error
        }
    }

    private mutating func answered(
        _ answer: WalkAnswer, _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) throws(WalkError) -> [ReplicationEngine.Effect] {
        guard let peer = talks.peer(of: id), let talk = talks.take(id) else { return [] }
        do throws(WalkError) {
            switch talk {
            case .leading(let donor, .some(var walking)):
                engine.walkProgressed(with: donor.nodeID, at: moment.time)
                if case .collect(.done(let removed)) = answer { engine.noteRemoved(removed, after: donor.nodeID) }
                switch try walking.answered(answer, of: moment.cluster) {
                case .step(let step): follow(step, id, .leading(donor, walking), at: moment.time, &out)
                case .finished(let messages, let outcome):
                    close(id, sending: messages, at: moment.time, &out)
                    return engine.walkFinished(
                        with: donor.nodeID, outcome, summary: moment.summary, at: moment.time)
                }
            case .following(var walking, let served):
                let turn = try walking.answered(answer, of: moment.cluster)
                follow(turn, id, walking, served, &engine, from: peer, at: moment.time, &out)
            case .leading(_, nil), .pushing, .serving, .merging, .served: break
            }
            return []
        } catch {
            talks.put(talk, id)
            throw error
        }
    }

    /// A walk may go on without what could not be stored. Any other exchange ends.
    private mutating func storeFailed(
        _ id: ExchangeID, _ engine: inout ReplicationEngine, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) throws(WalkError) {
        guard let peer = talks.peer(of: id), let talk = talks.take(id) else { return }
        if case .following(var walking, let served) = talk, let turn = walking.storeFailed() {
            return follow(turn, id, walking, served, &engine, from: peer, at: now, &out)
        }
        if case .following = talk {
            // Without an answer the peer would blame the network.
            close(id, sending: [WalkMessage.refusal(.busy).encoded()], at: now, &out)
            return out.append(.emit(.serveFailed(peer, .store)))
        }
        if case .leading(let donor, var walking?) = talk, case .step(let step)? = walking.storeFailed() {
            return follow(step, id, .leading(donor, walking), at: now, &out)
        }
        talks.put(talk, id)
        throw .store
    }

    // MARK: - Served

    private mutating func serve(
        _ open: WalkMessage, _ id: ExchangeID, from peer: PeerAddress, _ engine: inout ReplicationEngine,
        _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) throws(WalkError) {
        let leader = if case .open(let open) = open { open.node } else { node }
        let isStranger = if case .open(let open) = open { engine.isStranger(leader, of: open.cluster) } else { false }
        // A leaving node serves no walk: the walk would not prove that a remaining node has the data.
        guard servedWalks.count < maxServedWalks, !engine.isLeaving, !isStranger else {
            return close(id, sending: [WalkMessage.refusal(.busy).encoded()], at: moment.time, &out)
        }
        let (walking, turn) = try Walking.responder(
            node: node, isSynced: engine.isSynced,
            wallMilliseconds: UInt64(clamping: moment.wallMilliseconds),
            heads: engine.storedHeads(for: leader, at: moment.time), first: open)
        servedWalks.insert(id)
        let served = ServedWalk(node: leader, began: moment.time)
        follow(turn, id, walking, served, &engine, from: peer, at: moment.time, &out)
    }

    private mutating func follow(
        _ turn: Walking.Turn, _ id: ExchangeID, _ walking: Walking, _ served: ServedWalk,
        _ engine: inout ReplicationEngine,
        from peer: PeerAddress, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        switch turn {
        case .step(let step):
            follow(
                step.vetted(by: engine, with: served.node, at: now), id, .following(walking, of: served), at: now, &out)
        case .finished(let messages, let outcome):
            close(id, sending: messages, at: now, &out)
            if let refusal = outcome.refusal { return out.append(.emit(.serveFailed(peer, .refused(refusal)))) }
            engine.walkServed(outcome, with: served.node, since: served.began, at: now)
            out.append(.emit(outcome.failedMergeCount > 0 ? .serveFailed(peer, .store) : .walkServed(peer, outcome)))
        }
    }

    private mutating func take(
        _ push: WalkMessage.Push, _ talk: Talk, _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        let (effects, error) = engine.receive(push, at: moment.time)
        if let error {
            talks.put(talk, id)
            return effects + abandon(id, error, &engine, moment, &out)
        }
        let token = effects.lazy.compactMap { effect -> ReplicationEngine.MergeToken? in
            if case .merge(let token, _) = effect { token } else { nil }
        }.first
        if let token {
            merges[token] = id
            talks.put(.merging(token), id)
        } else {
            answerPush(id, isSynced: engine.isSynced, at: moment.time, &out)
        }
        return effects
    }

    private mutating func answerPush(
        _ id: ExchangeID, isSynced: Bool, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        let answer = WalkMessage.done(isSynced: isSynced).encoded()
        follow(ExchangeStep(sending: [answer], then: .receive), id, .served, at: now, &out)
    }

    // MARK: - Steps and ends

    private mutating func sendNextPush(_ id: ExchangeID, at now: EngineInstant, _ out: inout [NodeCore.Effect]) {
        guard let peer = talks.peer(of: id) else { return }
        if let message = pushes.next(for: peer) {
            follow(ExchangeStep(sending: [message], then: .receive), id, .pushing, at: now, &out)
        } else {
            close(id, at: now, &out)
        }
    }

    private mutating func follow(
        _ step: ExchangeStep, _ id: ExchangeID, _ talk: Talk, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        out.append(talks.follow(step, id, talk, until: now + Self.stepLimit))
    }

    private mutating func close(
        _ id: ExchangeID, sending messages: [[UInt8]] = [], at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        servedWalks.remove(id)
        let step = ExchangeStep(sending: messages, then: .close)
        out.append(talks.follow(step, id, nil, until: now + Self.stepLimit))
    }

    /// Handles the end of an exchange, once. `isProper`: the peer closed after its last message.
    private mutating func end(
        _ id: ExchangeID, _ error: WalkError, isProper: Bool, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        servedWalks.remove(id)
        guard let peer = talks.peer(of: id), let talk = talks.take(id) else { return [] }
        switch talk {
        case .leading(let donor, _): return engine.walkFailed(with: donor.nodeID, error, at: moment.time)
        case .pushing:
            pushes.drop(peer)
            out.append(.emit(.pushFailed(peer, error)))
        case .serving, .served:
            if !isProper { out.append(.emit(.serveFailed(peer, error))) }
        case .following, .merging: out.append(.emit(.serveFailed(peer, error)))
        }
        return []
    }

    private mutating func remove(_ id: ExchangeID) {
        servedWalks.remove(id)
        began[id] = nil
        talks.remove(id)
    }

    private static func decode(_ bytes: [UInt8], _ versions: ClosedRange<UInt8>) throws(WalkError) -> WalkMessage {
        do throws(WalkMessage.Failure) {
            return try WalkMessage.decode(bytes, speaking: versions)
        } catch {
            throw WalkError(error)
        }
    }
}

extension ExchangeStep {
    /// The step of a walk with `peer`, after the engine's say on its question to the store.
    fileprivate func vetted(by engine: borrowing ReplicationEngine, with peer: NodeID, at now: EngineInstant) -> Self {
        guard case .ask(let question) = next else { return self }
        return Self(sending: messages, then: .ask(engine.vet(question, of: peer, at: now)))
    }
}
