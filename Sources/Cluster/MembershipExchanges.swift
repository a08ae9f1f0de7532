internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// The exchanges of membership: push/pulls, pings over streams and questions about keys, opened by this node or by a
/// peer.
///
/// Each exchange is a small state machine. Its functions pass messages to the engine, append the exchange's steps to
/// `out`, and return the engine's effects.
struct MembershipExchanges: Sendable {
    private enum Purpose: Sendable {
        case pushPull(isJoin: Bool)
        case streamPing(PingBody)
        case keys(KeyPoll.Call, KeyMessage)
    }

    private enum Talk: Sendable {
        /// This node opened the exchange. `isOpen`: its request was sent.
        case leading(Purpose, isOpen: Bool)
        /// A peer's request is awaited.
        case serving
        /// The key engine owes the peer an answer.
        case answering
    }

    private var talks = Conversations<Talk>(on: .membership, patience: .seconds(5))
    /// Number of invalid requests.
    private(set) var malformedCount = 0

    var nextDeadline: EngineInstant? { talks.nextDeadline }
    var occupancy: Occupancy { Occupancy("exchanges of membership", talks.count, limit: Conversations<Talk>.limit) }

    func peer(of id: ExchangeID) -> PeerAddress? { talks[id]?.peer }

    // MARK: - Openings

    mutating func pushPull(
        with peer: PeerAddress, isJoin: Bool, _ engine: inout MembershipEngine, at now: EngineInstant,
        _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        guard !talks.isFull else { return fail(.busy, peer, &engine, at: now, &out) }
        // A loopback address must not be announced to another machine. This node has no other while its machine has no
        // network.
        guard peer.isLoopback || !engine.local.address.isLoopback else {
            return fail(.noAnswer, peer, &engine, at: now, &out)
        }
        out.append(talks.dial(peer, .leading(.pushPull(isJoin: isJoin), isOpen: false)))
        return []
    }

    /// No failure is reported: the engine does not wait for an answer.
    mutating func streamPing(_ ping: PingBody, to peer: PeerAddress, _ out: inout [NodeCore.Effect]) {
        guard !talks.isFull else { return }
        out.append(talks.dial(peer, .leading(.streamPing(ping), isOpen: false)))
    }

    mutating func ask(
        _ question: KeyMessage, of peer: PeerAddress, for call: KeyPoll.Call, _ keys: inout KeyEngine,
        at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        guard !talks.isFull else { return keys.take(.failure(.busy), for: call, at: now) }
        out.append(talks.dial(peer, .leading(.keys(call, question), isOpen: false)))
    }

    mutating func accept(
        _ id: ExchangeID, from peer: PeerAddress, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        out.append(talks.accept(id, from: peer, .serving, at: now))
    }

    // MARK: - Inputs

    mutating func take(
        _ input: ExchangeInput, of id: ExchangeID, _ engine: inout MembershipEngine, _ keys: inout KeyEngine,
        at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        switch input {
        case .opened:
            guard case .leading(let purpose, isOpen: false)? = talks[id]?.talk else { return [] }
            let step = ExchangeStep(messages: [question(purpose, engine)], next: .receive)
            out.append(talks.follow(step, id, .leading(purpose, isOpen: true), at: now))
            return []
        case .sent:
            talks.sent(id, at: now)
            return []
        case .received(let message): return receive(message, id, &engine, &keys, at: now, &out)
        case .ended(let error): return end(id, error, &engine, &keys, at: now, &out)
        case .answered, .storeFailed: return []
        }
    }

    /// Ends the exchanges whose peers have missed their deadlines.
    mutating func expire(
        _ engine: inout MembershipEngine, _ keys: inout KeyEngine, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        var effects: [MembershipEngine.Effect] = []
        for id in talks.takeDue(at: now) {
            out.append(.abandon(id))
            effects += end(id, .noAnswer, &engine, &keys, at: now, &out)
        }
        return effects
    }

    private func question(_ purpose: Purpose, _ engine: MembershipEngine) -> [UInt8] {
        switch purpose {
        case .pushPull(let isJoin): MemberlistCodec.encodeStream(.pushPull(engine.localState(isJoin: isJoin)))
        case .streamPing(let ping): MemberlistCodec.encodeStream(.ping(ping))
        case .keys(_, let question): question.encoded
        }
    }

    private mutating func receive(
        _ message: [UInt8], _ id: ExchangeID, _ engine: inout MembershipEngine, _ keys: inout KeyEngine,
        at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        guard let (peer, talk) = talks[id] else { return [] }
        switch talk {
        case .leading(.pushPull, _):
            out.append(talks.close(id, at: now))
            let answer = try? MemberlistCodec.decodeStream(message)
            if case .error = answer { return fail(.busy, peer, &engine, at: now, &out) }
            guard case .pushPull(let remote) = answer else {
                return fail(.otherTransport, peer, &engine, at: now, &out)
            }
            out.append(.emit(.dialled(peer)))
            return engine.merge(remote, from: peer, weDialled: true, at: now)
        case .leading(.streamPing(let ping), _):
            out.append(talks.close(id, at: now))
            guard case .ack(let ack)? = try? MemberlistCodec.decodeStream(message), ack.sequence == ping.sequence
            else { return [] }
            return engine.streamPingAnswered(sequence: ack.sequence, at: now)
        case .leading(.keys(let call, _), _):
            out.append(talks.close(id, at: now))
            let outcome: KeyMember.Outcome =
                if case .answer(let answer)? = KeyMessage(message) { .answered(answer) } else { .notUnderstood }
            keys.take(.success(outcome), for: call, at: now)
        case .serving:
            guard case .question(let request, let receiver, let sealing)? = KeyMessage(message) else {
                return serve(message, id, from: peer, &engine, at: now, &out)
            }
            talks.put(.answering, id)
            keys.serve(request, to: receiver, on: id, from: peer, sealing: sealing)
        case .answering: break
        }
        return []
    }

    private mutating func serve(
        _ message: [UInt8], _ id: ExchangeID, from peer: PeerAddress, _ engine: inout MembershipEngine,
        at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        switch try? MemberlistCodec.decodeStream(message) {
        case .pushPull(let remote):
            guard !engine.isHeldBack, !engine.turnsAway(remote, from: peer, at: now) else {
                // Without any answer, the caller would take this node for one of another transport.
                out.append(
                    talks.close(
                        id, sending: [MemberlistCodec.encodeStream(.error("the node takes no members yet"))], at: now))
                return []
            }
            // This node's list is made before the peer's is merged, so that the peer sees what this node believed about
            // it.
            var state = engine.localState(isJoin: remote.isJoin)
            state.seenHost = peer.host
            out.append(talks.close(id, sending: [MemberlistCodec.encodeStream(.pushPull(state))], at: now))
            return engine.merge(remote, from: peer, weDialled: false, at: now)
        case .ping(let ping):
            guard let ack = engine.answer(toStreamPing: ping) else {
                out.append(talks.close(id, at: now))
                return []
            }
            out.append(talks.close(id, sending: [MemberlistCodec.encodeStream(.ack(ack))], at: now))
            return engine.streamPingCame(at: now)
        case .user, .error, .ack, .nack, .indirectPing, .suspect, .alive, .dead, nil:
            out.append(talks.close(id, at: now))
            malformedCount += 1
            out.append(.emit(.malformed(from: peer)))
        }
        return []
    }

    // MARK: - Ends

    /// Ends an exchange about keys, unless the peer has gone. `nil` closes it without an answer.
    mutating func answer(
        _ id: ExchangeID, with answer: KeyAnswer?, at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) {
        guard talks[id] != nil else { return }
        out.append(talks.close(id, sending: answer.map { [KeyMessage.answer($0).encoded] } ?? [], at: now))
    }

    /// `failure` is `nil` after a proper end.
    private mutating func end(
        _ id: ExchangeID, _ failure: ExchangeError?, _ engine: inout MembershipEngine, _ keys: inout KeyEngine,
        at now: EngineInstant, _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        defer { talks.remove(id) }
        guard let (peer, talk) = talks[id] else { return [] }
        let error = failure ?? .closed
        switch talk {
        case .leading(.pushPull, _): return fail(error, peer, &engine, at: now, &out)
        case .leading(.streamPing, _):
            // The member's address now belongs to a node of another cluster.
            if case .otherCluster = error { out.append(.emit(.dialFailed(peer, error))) }
        case .leading(.keys(let call, _), _):
            keys.take(failure.map { .failure($0) } ?? .success(.notUnderstood), for: call, at: now)
        case .serving, .answering: out.append(.emit(.serveFailed(peer, .exchange(error))))
        }
        return []
    }

    private func fail(
        _ error: ExchangeError, _ peer: PeerAddress, _ engine: inout MembershipEngine, at now: EngineInstant,
        _ out: inout [NodeCore.Effect]
    ) -> [MembershipEngine.Effect] {
        out.append(.emit(.dialFailed(peer, error)))
        return engine.pushPullFailed(with: peer, Self.outcome(error), at: now)
    }

    private static func outcome(_ error: ExchangeError) -> SeedJoiner.Outcome {
        switch error {
        case .refused: .refused
        case .otherKey: .otherKey
        case .otherCluster: .otherCluster
        case .otherTransport: .otherTransport
        case .otherVersion: .otherVersion
        case .noAnswer, .closed, .tooLarge, .busy: .noAnswer
        }
    }
}
