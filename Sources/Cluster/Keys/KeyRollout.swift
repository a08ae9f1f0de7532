internal import Keys

/// One command of an operator on the keys of the whole cluster. A value without I/O: send the `requests` of a round,
/// hand over the outcomes, and repeat until `isDone`.
///
///     list          look
///     add                            change here -> change elsewhere
///     use, remove   claim -> look -> change here -> change elsewhere
///
/// The look shows that this rollout has held the tickets of all answering members at one moment. A rival rollout must
/// claim them afterwards. So the rival sees each change of this rollout, or the member refuses the change.
package struct KeyRollout: Sendable {
    /// The rollout has ended before any change.
    package struct Refusal: Error, Equatable {
        /// One clause for the operator.
        package let reason: String
    }

    private enum Round { case claim, look, changeHere, changeElsewhere, done }

    /// The most members that a refusal names.
    private static let maxNamed = 20

    /// `nil`: the rollout only lists the keys.
    package let change: KeyChange?
    /// The members with their last answers, this node first.
    package private(set) var members: [KeyMember]
    private let isForced: Bool
    private var round: Round

    /// - Parameters:
    ///   - members: this node first.
    ///   - isForced: whether the change may cut other members off.
    init(_ change: KeyChange?, on members: [KeyMember], isForced: Bool = false) {
        (self.change, self.members, self.isForced) = (change, members, isForced)
        switch change {
        case nil: round = .look
        case .add: round = .changeHere
        case .use, .remove: round = .claim
        }
    }

    var isDone: Bool { round == .done }

    /// The requests of this round, each with an index into `members`. They may be sent at once, and repeated.
    var requests: [(index: Int, request: KeyRequest)] {
        members.indices.compactMap { index in request(to: index).map { (index, $0) } }
    }

    /// Whether the member has answered, and has made the change.
    package func hasFollowed(_ member: KeyMember) -> Bool {
        guard let answer = member.answer, answer.objection == nil else { return false }
        return change?.isMade(in: answer.names) ?? true
    }

    /// Ends the round. A request without an outcome counts as unanswered.
    mutating func take(_ outcomes: [Int: KeyMember.Outcome]) throws(Refusal) {
        let before = members
        for (index, _) in requests { members[index].outcome = outcomes[index] ?? .silent }
        let ended = round
        round = .done
        switch ended {
        case .claim: round = .look
        case .look:
            guard let change else { return }
            try check(change, claimed: before)
            round = .changeHere
        case .changeHere:
            // This also keeps a new key off clear links: a node that accepts them refuses every change.
            if let problem = members[0].problem { throw Refusal(reason: "\(members[0].name) \(problem)") }
            round = .changeElsewhere
        case .changeElsewhere, .done: break
        }
    }

    private func request(to index: Int) -> KeyRequest? {
        let ticket = members[index].answer?.ticket
        switch round {
        case .claim: return .claim
        case .look: return change == nil || ticket != nil ? .look : nil
        case .changeHere, .changeElsewhere:
            guard let change, (index == 0) == (round == .changeHere) else { return nil }
            if case .add = change { return .change(change, ticket: 0) }
            return ticket.map { .change(change, ticket: $0) }
        case .done: return nil
        }
    }

    private func check(_ change: KeyChange, claimed: [KeyMember]) throws(Refusal) {
        for (member, earlier) in zip(members, claimed) where member.answer?.ticket != earlier.answer?.ticket {
            throw Refusal(reason: "\(member.name) \(KeyAnswer.Objection.overtaken); try again")
        }
        guard members.contains(where: { $0.answer?.names.contains(change.name) == true }) else {
            throw Refusal(reason: "no member that answers has the key \(change.name)")
        }
        let obstacles = members.compactMap { member in
            Self.obstacle(to: change, at: member).map { "\(member.name) \($0)" }
        }
        guard !isForced, !obstacles.isEmpty else { return }
        let rest = obstacles.count > Self.maxNamed ? ["and \(obstacles.count - Self.maxNamed) more"] : []
        throw Refusal(reason: (obstacles.prefix(Self.maxNamed) + rest).joined(separator: "; "))
    }

    private static func obstacle(to change: KeyChange, at member: KeyMember) -> String? {
        let names = member.answer?.names
        if names?.contains(.clear) == true { return KeyAnswer.Objection.acceptsClear.description }
        switch change {
        case .add: return nil
        case .use(let name):
            guard let names else { return member.isDown ? nil : member.problem }
            return names.contains(name) ? nil : KeyAnswer.Objection.lacksKey.description
        case .remove(let name):
            guard let names else { return member.problem.map { "\($0), and may still need the key" } }
            return names.first == name ? KeyAnswer.Objection.sealsWithKey.description : nil
        }
    }
}
