internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// The exchanges of replication: reconciliations, and pushes of changes that are too large to broadcast, opened by this
/// node or by a peer.
///
/// Each exchange is a small state machine. Its functions pass messages to the engine, append the exchange's steps to
/// `out`, and return the engine's effects.
struct ReplicationExchanges: Sendable {
    private enum Talk: Sendable {
        /// This node dials a peer for a reconciliation.
        case dialling(ReplicationPeer)
        case reconciling(ReconciliationSide, with: NodeID, Role)
        case pushing
        /// The peer's first message is awaited, or is among the held ones.
        case serving
        /// The rows of a push are being merged.
        case merging
        /// The peer has its answer, and may push more.
        case served
    }

    /// This node's side of a reconciliation.
    private enum Role: Sendable {
        case leading
        case following(since: EngineInstant, mayCompress: Bool)
    }

    /// How long a reconciliation waits for this node's edits. Then it goes on without them, since it also repairs.
    private static let editPatience: Duration = .seconds(1)

    private let node: NodeID
    private let maxServedReconciliations: Int
    private let readLimit: ReadLimit
    private var talks: Conversations<Talk>
    private var pushes = PushQueues()
    private var servedReconciliations: Set<ExchangeID> = []
    /// The reconciliations of peers that wait for this node's edits, oldest first.
    private var held: [(id: ExchangeID, open: ReconciliationMessage, since: EngineInstant)] = []
    /// Exchanges that wait for a merge.
    private var merges: [MergeToken: ExchangeID] = [:]
    private(set) var traffic = ExchangeTraffic()

    init(node: NodeID, _ configuration: ReplicationConfiguration) {
        (self.node, readLimit, maxServedReconciliations) = (
            node, configuration.readLimit, configuration.maxServedReconciliations
        )
        talks = Conversations(on: .replication, patience: configuration.exchangeTimeout)
    }

    func peer(of id: ExchangeID) -> PeerAddress? { talks[id]?.peer }

    var nextDeadline: EngineInstant? {
        guard let since = held.first?.since else { return talks.nextDeadline }
        let end: EngineInstant = since + Self.editPatience
        return min(talks.nextDeadline ?? end, end)
    }

    var occupancy: [Occupancy] {
        [
            Occupancy("exchanges of replication", talks.count, limit: Conversations<Talk>.limit),
            Occupancy("reconciliations served", servedReconciliations.count, limit: maxServedReconciliations),
            pushes.occupancy,
        ]
    }

    // MARK: - Openings

    mutating func reconcile(
        with peer: ReplicationPeer, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        guard !talks.isFull else {
            return engine.reconciliationFailed(with: peer.nodeID, .exchange(.busy), at: moment.time)
        }
        out.append(talks.dial(peer.address, .dialling(peer)))
        return []
    }

    mutating func push(_ message: [UInt8], to peers: [PeerAddress], _ out: inout [NodeCore.Effect]) {
        for peer in peers where pushes.add(message, for: peer) {
            if talks.isFull {
                pushes.drop(peer)
            } else {
                out.append(talks.dial(peer, .pushing))
            }
        }
    }

    mutating func accept(
        _ id: ExchangeID, from peer: PeerAddress, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        out.append(talks.accept(id, from: peer, .serving, at: now))
    }

    // MARK: - Inputs

    mutating func take(
        _ input: ExchangeInput, of id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        do throws(ReconciliationError) {
            switch input {
            case .opened: return open(id, &engine, moment, &out)
            case .sent(let byteCount):
                traffic.sentBytes += byteCount
                talks.sent(id, at: moment.time)
            case .received(let message): return try receive(message, id, &engine, moment, &out)
            case .answered(let answer): return try answered(answer, id, &engine, moment, &out)
            case .storeFailed: return try storeFailed(id, &engine, moment, &out)
            case .ended(let error):
                return end(id, .exchange(error ?? .closed), isProper: error == nil, &engine, moment, &out)
            }
            return []
        } catch {
            return abandon(id, error, &engine, moment, &out)
        }
    }

    private mutating func abandon(
        _ id: ExchangeID, _ error: ReconciliationError, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        let effects = end(id, error, isProper: false, &engine, moment, &out)
        out.append(.abandon(id))
        return effects
    }

    /// Handles the end of a merge. Returns `false` if no exchange waited for it.
    mutating func merged(
        _ token: MergeToken, isDone: Bool, isSynced: Bool, at now: EngineInstant,
        _ out: inout [NodeCore.Effect]
    ) -> Bool {
        guard let id = merges.removeValue(forKey: token) else { return false }
        guard case (let peer, .merging)? = talks[id] else { return true }
        if isDone {
            answerPush(id, isSynced: isSynced, at: now, &out)
        } else {
            out.append(.emit(.serveFailed(peer, .store)))
            remove(id)
            out.append(.abandon(id))
        }
        return true
    }

    /// Ends the exchanges whose peers have missed their deadlines.
    mutating func expire(
        _ engine: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        var effects: [ReplicationEngine.Effect] = serveHeld(&engine, moment, &out)
        for id in talks.takeDue(at: moment.time) {
            effects += abandon(id, .exchange(.noAnswer), &engine, moment, &out)
        }
        return effects
    }

    private mutating func open(
        _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        switch talks[id] {
        case (_, .dialling(let donor))?:
            let plan: ReconciliationPlan = engine.plan(with: donor)
            var side = ReconciliationSide(
                ReconciliationInitiator(node: node, plan: plan, limit: readLimit),
                in: engine.star.view(ofReconciliationAt: plan.site))
            let turn = side.begin()
            return follow(turn, id, side, with: donor.nodeID, .leading, &engine, moment, &out)
        case (let peer, .pushing)?: sendNextPush(id, to: peer, at: moment.time, &out)
        default: break
        }
        return []
    }

    private mutating func receive(
        _ bytes: [UInt8], _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) throws(ReconciliationError) -> [ReplicationEngine.Effect] {
        traffic.receivedBytes += bytes.count
        guard let (peer, talk) = talks[id] else { return [] }
        switch talk {
        case .reconciling(var side, let other, let role):
            let message = try Self.decode(bytes)
            switch (role, message) {
            case (.leading, .accepted(let wallMilliseconds, let heads)):
                engine.reconciliationAccepted(
                    by: other, heads, wallMilliseconds: wallMilliseconds, at: moment.time)
            case (.leading, .gc(let state)): engine.noteState(state, of: other)
            case (.leading, .rows) where engine.givesUpBackfill(from: other): throw .fruitless
            case (.leading, .rows): engine.reconciliationProgressed(with: other, at: moment.time)
            default: break
            }
            let turn = try side.received(message)
            return follow(turn, id, side, with: other, role, &engine, moment, &out)
        case .pushing:
            // The answer confirms that the peer has stored the changes.
            sendNextPush(id, to: peer, at: moment.time, &out)
        case .serving, .served:
            let message = try Self.decode(bytes)
            switch (talk, message) {
            case (_, .push(let push)): return take(push, id, &engine, moment, &out)
            case (.serving, .open(let open)):
                if !open.cluster.isForeign(to: moment.cluster) { engine.noteOpened(open, at: moment.time) }
                guard open.terms.asksForEdits else { return try serve(message, id, &engine, moment, &out) }
                engine.wantEdits(at: moment.time)
                talks.put(.serving, id)
                held.append((id, message, moment.time))
                return serveHeld(&engine, moment, &out)
            case (.serving, .foreignOpen): return try serve(message, id, &engine, moment, &out)
            default: throw .malformed
            }
        case .dialling, .merging: break
        }
        return []
    }

    private mutating func answered(
        _ answer: StoreAnswer, _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) throws(ReconciliationError) -> [ReplicationEngine.Effect] {
        guard case .reconciling(var side, let other, let role)? = talks[id]?.talk else { return [] }
        if case .leading = role {
            engine.reconciliationProgressed(with: other, at: moment.time)
            if case .collect(let answer) = answer { engine.noteRemoved(answer.removed, after: other, at: moment.time) }
        }
        let turn = try side.answered(engine.vet(answer, in: side.view), of: moment.cluster)
        return follow(turn, id, side, with: other, role, &engine, moment, &out)
    }

    /// A reconciliation may go on without what could not be stored. Any other exchange ends.
    private mutating func storeFailed(
        _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) throws(ReconciliationError) -> [ReplicationEngine.Effect] {
        guard let (peer, talk) = talks[id] else { return [] }
        guard case .reconciling(var side, let other, let role) = talk else { throw .store }
        if let turn = side.storeFailed() {
            return follow(turn, id, side, with: other, role, &engine, moment, &out)
        }
        guard case .following = role else { throw .store }
        // Without an answer the peer would blame the network.
        close(id, sending: [ReconciliationMessage.refusal(.busy).encoded()], at: moment.time, &out)
        out.append(.emit(.serveFailed(peer, .store)))
        return []
    }

    /// Carries out one turn of a reconciliation with `other`. The engine has a say on the question to the store.
    private mutating func follow(
        _ turn: ReconciliationTurn, _ id: ExchangeID, _ side: ReconciliationSide, with other: NodeID, _ role: Role,
        _ engine: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        guard let peer = talks[id]?.peer else { return [] }
        var step = ExchangeStep(messages: turn.messages, next: .receive)
        if case .following(_, let mayCompress) = role { step.mayCompress = mayCompress }
        switch turn.next {
        case .receive: break
        case .ask(let question):
            step.next = .ask(engine.vet(question, of: other, in: side.view, at: moment.time))
        case .finished(let outcome):
            servedReconciliations.remove(id)
            step.next = .close
            out.append(talks.follow(step, id, nil, at: moment.time))
            guard case .following(let since, _) = role else {
                return engine.reconciliationFinished(with: other, outcome, at: moment.time)
            }
            if let refusal = outcome.refusal {
                out.append(.emit(.serveFailed(peer, .refused(refusal))))
                return []
            }
            engine.reconciliationServed(outcome, with: other, since: since, at: moment.time)
            out.append(
                .emit(outcome.failedMergeCount > 0 ? .serveFailed(peer, .store) : .reconciliationServed(peer, outcome)))
            return []
        }
        out.append(talks.follow(step, id, .reconciling(side, with: other, role), at: moment.time))
        return []
    }

    // MARK: - Served

    /// Serves the held reconciliations whose edits are taken over, or whose time is up.
    mutating func serveHeld(
        _ engine: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        var effects: [ReplicationEngine.Effect] = []
        while let (id, open, since) = held.first, engine.edits.covers(since) || moment.time - since >= Self.editPatience
        {
            held.removeFirst()
            do throws(ReconciliationError) {
                effects += try serve(open, id, heldSince: since, &engine, moment, &out)
            } catch {
                effects += abandon(id, error, &engine, moment, &out)
            }
        }
        return effects
    }

    private mutating func serve(
        _ open: ReconciliationMessage, _ id: ExchangeID, heldSince: EngineInstant? = nil,
        _ engine: inout ReplicationEngine,
        _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) throws(ReconciliationError) -> [ReplicationEngine.Effect] {
        let leader = if case .open(let open) = open { open.node } else { node }
        guard servedReconciliations.count < maxServedReconciliations,
            let donor = engine.donor(for: open, heldSince: heldSince, at: moment.time)
        else {
            close(id, sending: [ReconciliationMessage.refusal(.busy).encoded()], at: moment.time, &out)
            return []
        }
        let site: SiteID? = if case .open(let open) = open { open.site } else { nil }
        var side = ReconciliationSide(donor, in: engine.star.view(ofReconciliationAt: site))
        let turn = try side.received(open)
        servedReconciliations.insert(id)
        // Within one machine, bytes travel faster than zlib compresses them.
        let mayCompress: Bool = talks[id]?.peer.isLoopback == false
        let role: Role = .following(since: heldSince ?? moment.time, mayCompress: mayCompress)
        return follow(turn, id, side, with: leader, role, &engine, moment, &out)
    }

    private mutating func take(
        _ push: ReconciliationMessage.Push, _ id: ExchangeID, _ engine: inout ReplicationEngine, _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        let (effects, error) = engine.receive(push, at: moment.time)
        if let error { return effects + abandon(id, error, &engine, moment, &out) }
        let token = effects.lazy.compactMap { effect -> MergeToken? in
            if case .merge(let token, _) = effect { token } else { nil }
        }.first
        if let token {
            merges[token] = id
            talks.put(.merging, id)
        } else {
            answerPush(id, isSynced: engine.isSynced, at: moment.time, &out)
        }
        return effects
    }

    private mutating func answerPush(
        _ id: ExchangeID, isSynced: Bool, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        let answer = ReconciliationMessage.done(isSynced: isSynced).encoded()
        out.append(talks.follow(ExchangeStep(messages: [answer], next: .receive), id, .served, at: now))
    }

    // MARK: - Steps and ends

    private mutating func sendNextPush(
        _ id: ExchangeID, to peer: PeerAddress, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        if let message = pushes.next(for: peer) {
            out.append(talks.follow(ExchangeStep(messages: [message], next: .receive), id, .pushing, at: now))
        } else {
            close(id, at: now, &out)
        }
    }

    private mutating func close(
        _ id: ExchangeID, sending messages: [[UInt8]] = [], at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        servedReconciliations.remove(id)
        out.append(talks.close(id, sending: messages, at: now))
    }

    /// Handles the end of an exchange, once. `isProper`: the peer closed after its last message.
    private mutating func end(
        _ id: ExchangeID, _ error: ReconciliationError, isProper: Bool, _ engine: inout ReplicationEngine,
        _ moment: Moment,
        _ out: inout [NodeCore.Effect]
    ) -> [ReplicationEngine.Effect] {
        defer { remove(id) }
        guard let (peer, talk) = talks[id] else { return [] }
        switch talk {
        case .dialling(let donor): return engine.reconciliationFailed(with: donor.nodeID, error, at: moment.time)
        case .reconciling(_, let donor, .leading):
            return engine.reconciliationFailed(with: donor, error, at: moment.time)
        case .pushing:
            pushes.drop(peer)
            out.append(.emit(.pushFailed(peer, error)))
        case .serving, .served:
            if !isProper { out.append(.emit(.serveFailed(peer, error))) }
        case .reconciling(_, _, .following), .merging: out.append(.emit(.serveFailed(peer, error)))
        }
        return []
    }

    private mutating func remove(_ id: ExchangeID) {
        servedReconciliations.remove(id)
        held.removeAll { $0.id == id }
        talks.remove(id)
    }

    private static func decode(_ bytes: [UInt8]) throws(ReconciliationError)
        -> ReconciliationMessage
    {
        do throws(ReconciliationMessage.Failure) {
            return try ReconciliationMessage.decode(bytes)
        } catch {
            throw ReconciliationError(error)
        }
    }
}
