internal import Keys
internal import Logging
internal import Transport
internal import TransportKit

/// Carries the requests of rollouts to the members, and tells members that have missed a change.
struct KeyDriver: Sendable {
    /// The most members that are asked at a time.
    private static let maxExchanges = 16
    /// Time for a member to answer. It may have to write a file first.
    private static let answerLimit: Duration = .seconds(5)
    /// A member that runs is asked again for this long, since a change of keys may break connections.
    private static let retryLimit: Duration = .seconds(3)
    private static let retryPause: Duration = .milliseconds(50)

    let keys: NodeKeys
    let transport: any Transport
    let node: NodeDriver
    let logger: Logger

    /// Runs a rollout to its end. Throws `KeyRollout.Refusal`.
    func roll(_ change: KeyChange?, isForced: Bool) async throws(KeyRollout.Refusal) -> KeyRollout {
        var rollout = KeyRollout(change, on: await node.keyMembers, isForced: isForced)
        while !rollout.isDone { try rollout.take(await ask(rollout.requests, of: rollout.members, retries: true)) }
        return rollout
    }

    /// Runs until cancelled. While the ring has several keys, this asks each member until it has shown that it has the
    /// sealing key. The question names that key, so a member that was down learns which key it lacks.
    func watch() async {
        var (sealing, equipped, reported) = (KeyName.clear, Set<String>(), Set<String>())
        while !Task.isCancelled {
            if keys.shared.current.entries.count == 1 {
                _ = await keys.changes.next()
                continue
            }
            guard await SecondTick.next() else { return }
            let (members, first) = (await node.keyMembers, keys.shared.current.first.name)
            if first != sealing { (sealing, equipped, reported) = (first, [], []) }
            equipped.formIntersection(members.filter(\.isLiving).map(\.name))
            reported.formIntersection(members.map(\.name))
            let doubtful = members.indices.dropFirst().filter { !equipped.contains(members[$0].name) }
            for (index, outcome) in await ask(doubtful.map { ($0, .look) }, of: members, retries: false) {
                let name = members[index].name
                switch outcome {
                case .answered(let answer) where !answer.names.contains(sealing):
                    guard reported.insert(name).inserted else { continue }
                    logger.log(
                        .warning,
                        "A member lacks the key that this node seals with: 'keys list' shows which node is behind",
                        [.peerName: name, .lackedKey: sealing])
                case .answered, .notUnderstood: equipped.insert(name)
                case .silent, .otherKey: break
                }
            }
        }
    }

    private func ask(
        _ requests: [(index: Int, request: KeyRequest)], of members: [KeyMember], retries: Bool
    ) async -> [Int: KeyMember.Outcome] {
        await withTaskGroup(of: (Int, KeyMember.Outcome).self) { group in
            var outcomes: [Int: KeyMember.Outcome] = [:]
            for (count, (index, request)) in requests.enumerated() {
                if count >= Self.maxExchanges, let (done, outcome) = await group.next() { outcomes[done] = outcome }
                let member = members[index]
                group.addTask {
                    guard index > 0 else { return (index, await keys.answer(request).map { .answered($0) } ?? .silent) }
                    return (index, await ask(request, of: member, retries: retries && !member.isDown))
                }
            }
            for await (done, outcome) in group { outcomes[done] = outcome }
            return outcomes
        }
    }

    private func ask(_ request: KeyRequest, of member: KeyMember, retries: Bool) async -> KeyMember.Outcome {
        guard let address = member.address, !member.isAgent else { return .silent }
        let (ring, end) = (keys.shared.current, ContinuousClock.now + Self.retryLimit)
        if case .change = request { precondition(!ring.acceptsClear, "a change of keys could travel in clear") }
        let question = KeyMessage.question(request, receiver: member.name, sealing: ring.first.name).encoded
        while true {
            do throws(ExchangeError) {
                let exchange = try await transport.exchange(on: .membership, with: address)
                defer { exchange.close() }
                try await exchange.send(question)
                let message = try await exchange.receive(within: Self.answerLimit)
                guard case .answer(let answer)? = message.flatMap(KeyMessage.init) else { return .notUnderstood }
                return .answered(answer)
            } catch {
                guard retries, ContinuousClock.now < end, !Task.isCancelled else {
                    return error == .otherKey ? .otherKey : .silent
                }
            }
            try? await Task.sleep(for: Self.retryPause)
        }
    }
}
