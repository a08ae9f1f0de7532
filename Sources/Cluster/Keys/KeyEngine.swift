internal import ACSMembership
internal import ACSReplicatedData
package import Keys
internal import Transport

/// Changes of the cluster's keys: this node leads an operator's command, answers other leaders, and watches for members
/// that have missed a change.
///
/// A plain value. After each input the core takes all effects by `nextEffect(at:)`.
package struct KeyEngine: Sendable {
    enum Effect: Sendable {
        /// Ask the question in an exchange, and report by `take(_:for:at:)`.
        case ask(KeyPoll.Call, KeyMessage, PeerAddress)
        /// End the exchange that was handed to `serve`; `nil`: without an answer.
        case answer(ExchangeID, KeyAnswer?)
        case serf(SerfCommand)
        case node(NodeCore.Effect)
    }

    private let configuration: KeyConfiguration
    private let name: String
    private var responder: KeyResponder
    private var stopped = StoppedMembers()
    /// The operator's command, and its current round.
    private var command: (rollout: KeyRollout, poll: KeyPoll)?
    private var watch: KeyWatch
    private var pollCount: UInt64 = 0
    private var effects: [Effect] = []

    init(_ configuration: KeyConfiguration, name: String) {
        (self.configuration, self.name) = (configuration, name)
        responder = KeyResponder(configuration)
        watch = KeyWatch(every: configuration.watchInterval)
    }

    /// A key that another member seals with, and that this node does not have.
    package var lacked: KeyName? { responder.lacked }

    var occupancy: Occupancy { responder.occupancy }

    var nextDeadline: EngineInstant? {
        guard let retry = command?.poll.nextRetry else { return watch.deadline }
        return min(retry, watch.deadline ?? retry)
    }

    /// The next effect; `nil` if the engine waits for an input. Requests get their turns here.
    mutating func nextEffect(at now: EngineInstant) -> Effect? {
        while effects.isEmpty, responder.hasWork {
            guard let (call, outcome) = responder.takeTurn(&effects) else { continue }
            take(.success(outcome), for: call, at: now)
        }
        return effects.isEmpty ? nil : effects.removeFirst()
    }

    // MARK: - Inputs

    mutating func begin(at now: EngineInstant) { watch.plan(for: responder.ring, at: now) }

    mutating func roll(
        _ change: KeyChange?, isForced: Bool, _ membership: MembershipEngine, _ roster: Roster, at now: EngineInstant
    ) {
        let members = stopped.all(with: membership, roster).filter {
            $0.isLiving || configuration.includesAbsentMembers
        }
        beginRound(of: KeyRollout(change, on: members, isForced: isForced), at: now)
        lead(at: now)
    }

    /// A peer has asked a question. `sealing` is the name of its first key.
    mutating func serve(
        _ request: KeyRequest, to receiver: String, on id: ExchangeID, from peer: PeerAddress, sealing: KeyName
    ) {
        if receiver != name || !responder.enqueue(.peer(request, id, peer, sealing: sealing)) {
            effects.append(.answer(id, nil))
        }
    }

    mutating func note(_ event: MembershipEvent) {
        stopped.note(event)
        // A request beyond the limit is lost, like its datagram.
        if case .serf(.keysAsked(let request)) = event { _ = responder.enqueue(.serf(request)) }
    }

    mutating func saved(isDone: Bool, at now: EngineInstant) {
        let answered = responder.saved(isDone: isDone, &effects)
        watch.plan(for: responder.ring, at: now)
        if let (call, outcome) = answered { take(.success(outcome), for: call, at: now) }
    }

    /// Takes the result of one attempt to ask a member. The result for an earlier poll is dropped.
    mutating func take(_ result: KeyPoll.Attempt, for call: KeyPoll.Call, at now: EngineInstant) {
        command?.poll.take(result, for: call, at: now)
        watch.take(result, for: call, at: now)
        lead(at: now)
        watch.proceed(with: responder.ring, at: now, &effects)
    }

    mutating func advance(to now: EngineInstant, _ membership: MembershipEngine, _ roster: Roster) {
        lead(at: now)
        guard watch.deadline.map({ $0 <= now }) == true else { return }
        pollCount += 1
        watch.beginRound(pollCount, on: stopped.all(with: membership, roster), with: responder.ring)
        watch.proceed(with: responder.ring, at: now, &effects)
    }

    // MARK: - The command

    private mutating func beginRound(of rollout: KeyRollout, at now: EngineInstant) {
        pollCount += 1
        var poll = KeyPoll(pollCount, rollout.requests, to: rollout.members, retryLimit: configuration.retryLimit)
        if let (call, request) = poll.takeLocalRequest(), !responder.enqueue(.local(request, call)) {
            poll.take(.success(.silent), for: call, at: now)
        }
        command = (rollout, poll)
    }

    /// Sends the questions that are due, and ends the rounds that have all their outcomes.
    private mutating func lead(at now: EngineInstant) {
        while var (rollout, poll) = command.take() {
            poll.ask(with: responder.ring, at: now, &effects)
            guard let outcomes = poll.outcomes else { return command = (rollout, poll) }
            do { try rollout.take(outcomes) } catch { return effects.append(.node(.keysRolled(.failure(error)))) }
            guard !rollout.isDone else { return effects.append(.node(.keysRolled(.success(rollout)))) }
            beginRound(of: rollout, at: now)
        }
    }
}
