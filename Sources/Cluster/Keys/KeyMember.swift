internal import ACSMembership
internal import ACSReplicatedData
internal import Transport

/// A member that a change of keys concerns, and its last answer.
package struct KeyMember: Equatable, Sendable {
    /// The result of one request.
    enum Outcome: Equatable, Sendable {
        case answered(KeyAnswer)
        case silent
        /// A node runs at the address, and this node cannot read it.
        case otherKey
        /// The node at the address has closed the exchange without an answer.
        case notUnderstood
    }

    /// The name that membership or the roster knows.
    package let name: String
    /// `nil`: the member cannot be asked, and counts as down.
    let address: PeerAddress?
    /// Whether membership takes the member for alive or suspect.
    let isLiving: Bool
    var outcome = Outcome.silent
    /// An agent is never asked. It takes changes only from `serf keys`.
    var isAgent = false

    /// `nil` unless the member has answered the last request.
    package var answer: KeyAnswer? {
        if case .answered(let answer) = outcome { answer } else { nil }
    }

    /// Whether nothing shows that the member runs.
    var isDown: Bool { !isLiving && outcome == .silent }

    /// The reason why the last request has failed, in words that follow the member's name.
    package var problem: String? {
        switch outcome {
        case .answered(let answer): answer.objection?.description
        case .silent where isAgent: "is a Serf agent, and follows only 'serf keys'"
        case .silent: isLiving ? "does not answer" : "is down"
        case .otherKey: "encrypts with a key that the asking node lacks"
        case .notUnderstood: "has an older version, or another node has its address"
        }
    }
}

/// The members that have said farewell during this run. Membership soon forgets them, but they may start again with
/// their old keys.
struct StoppedMembers: Sendable {
    /// Above this number the oldest member is forgotten.
    static let maxCount = 256

    private var stopped: [KnownMember] = []

    mutating func note(_ event: MembershipEvent) {
        if case .memberJoined(let member) = event { forget(member) }
        guard case .memberLeft(let member) = event, member.isConfirmed else { return }
        forget(member)
        if stopped.count == Self.maxCount { stopped.removeFirst() }
        stopped.append(KnownMember(name: member.name, nodeID: member.nodeID, address: member.address))
    }

    /// All members that may need a key: this node first, then the others by name.
    func all(with engine: MembershipEngine, _ roster: Roster) -> [KeyMember] {
        let heard: [Member] = engine.members.filter { $0.status.isLiving && !$0.isReplaced }
        // Old gossip may bring back a former name of a member that has answered.
        let living: [Member] = heard.filter { member in
            member.isConfirmed
                || !heard.contains {
                    $0.isConfirmed && ($0.address == member.address || $0.nodeID != nil && $0.nodeID == member.nodeID)
                }
        }
        let failed = engine.failedMembers.map { KnownMember(name: $0.name, nodeID: $0.nodeID, address: $0.address) }
        // A node with a new name, or a successor at the same address, stands for the old member.
        let (nodes, addresses) = (Set(living.compactMap(\.nodeID)), Set(living.map(\.address)))
        let down = (failed + engine.missedMembers + stopped).filter {
            !addresses.contains($0.address) && $0.nodeID.map(nodes.contains) == false
                && $0.nodeID.map(roster.isOut) != true
        }
        // The roster also has the members that stopped before this run.
        let unmet = roster.replicas.filter { !nodes.contains($0.nodeID) && $0.nodeID != engine.local.nodeID }
        var names: Set = [engine.local.name]
        let others =
            living.map { KeyMember(name: $0.name, address: $0.address, isLiving: true, isAgent: $0.isAgent) }
            + down.map { KeyMember(name: $0.name, address: $0.address, isLiving: false) }
            + unmet.map { KeyMember(name: $0.name, address: nil, isLiving: false) }
        return [KeyMember(name: engine.local.name, address: engine.local.address, isLiving: true)]
            + others.filter { names.insert($0.name).inserted }.sorted { $0.name < $1.name }
    }

    private mutating func forget(_ member: Member) {
        stopped.removeAll { $0.name == member.name || $0.nodeID != nil && $0.nodeID == member.nodeID }
    }
}
