internal import Transport

/// One possible member, and the state of the tries to reach it: it waits for the next try, its host name is being
/// resolved, or its addresses are being asked.
struct JoinTarget: Sendable {
    enum Name: Hashable, Sendable {
        case seed(String)
        case member(String)
        /// A peer that contacted this node while it waited for its seeds.
        case caller(PeerAddress)
    }

    let name: Name
    /// Whether the start waits for this target.
    let countsForStart: Bool
    /// The member of an earlier run, if the target is one.
    let known: KnownMember?
    let addedAt: EngineInstant
    private let isHostName: Bool
    /// The configured address, or the last answer of the name service.
    private(set) var addresses: [PeerAddress]
    /// The wait after the next failure.
    var backOff: Duration
    /// When the next try begins, or the current one is given up.
    var nextTry: EngineInstant

    private(set) var isResolving = false
    /// Addresses whose answer is awaited, and the outcomes so far in this try.
    private var pending: [PeerAddress] = []
    private var outcomes: [SeedJoiner.Outcome] = []
    /// The last outcome of each address.
    private var answers: [PeerAddress: SeedJoiner.Outcome] = [:]
    /// For each address that answered, the address that the node there gives for itself. The two differ behind address
    /// translation.
    private var places: [PeerAddress: PeerAddress] = [:]
    /// How the last try ended.
    private(set) var lastOutcome: SeedJoiner.Outcome?
    /// When the current unbroken series of refusals began.
    private(set) var refusingSince: EngineInstant?
    private var lastRefusal: EngineInstant?
    /// A try got no answer. A node with data may have run there behind a cut, even if the address refuses now.
    private(set) var hasBeenSilent = false

    /// A target without addresses is a host name.
    init(
        _ name: Name, _ addresses: [PeerAddress], countsForStart: Bool, known: KnownMember? = nil, backOff: Duration,
        firstTry: EngineInstant, at now: EngineInstant
    ) {
        self.name = name
        self.known = known
        self.countsForStart = countsForStart
        addedAt = now
        isHostName = addresses.isEmpty
        self.addresses = addresses
        self.backOff = backOff
        nextTry = firstTry
    }

    var isCaller: Bool { if case .caller = name { true } else { false } }

    var isUnderWay: Bool { isResolving || !pending.isEmpty }

    /// Whether the target has led to a cluster, or certainly leads to none.
    var hasLed: Bool { lastOutcome.map { [.joined, .ownAddress, .otherCluster].contains($0) } ?? false }

    /// Whether the last try of some address failed, even if another one has answered.
    var hasFailures: Bool { answers.values.contains { $0 != .joined } }

    /// Whether some address has a node with another key or transport.
    var hasMismatch: Bool { answers.values.contains(where: \.isMismatch) }

    /// Whether the target has one of these addresses, and all its other addresses refuse.
    func leadsOnly(to vacant: [PeerAddress]) -> Bool {
        addresses.contains(where: vacant.contains)
            && addresses.allSatisfy { vacant.contains($0) || answers[$0] == .refused }
    }

    /// The addresses that refused their last try.
    var refusing: [PeerAddress] { addresses.filter { answers[$0] == .refused } }

    /// The addresses without a node that may get one. If the name has answered over one version of IP, addresses of the
    /// other version count only if one of them has answered too: a host may have both, and its node listen on one.
    private func missing(isThere: (PeerAddress) -> Bool) -> [PeerAddress] {
        let there = addresses.filter(isThere)
        return addresses.filter { address in
            !there.contains(address)
                && (there.isEmpty || there.contains { $0.hostBytes.count == address.hostBytes.count })
        }
    }

    /// Whether another node has this node's name or identity.
    var isTaken: Bool { lastOutcome == .nameConflict || lastOutcome == .copy }

    /// Whether a node of this cluster may be at an address that leads to no living member. An address that refuses
    /// counts if `mayStart`. The address of another cluster does not count.
    func mayBeMissed(mayStart: Bool, isLiving: (PeerAddress) -> Bool) -> Bool {
        if addresses.isEmpty { return lastOutcome != .ownAddress }
        return missing { isLiving($0) || places[$0].map(isLiving) ?? false }.contains { address in
            switch answers[address] {
            case .refused: mayStart
            case .ownAddress, .otherCluster: false
            // A node that once answered is gone now. A wrong key or transport may still be corrected.
            case .joined, .noAnswer, .resolutionFailed, .otherKey, .otherTransport, .otherVersion, .nameConflict, .copy,
                nil:
                true
            }
        }
    }

    /// Whether the target is a host name that leads to this node alone.
    var leadsOnlyHere: Bool { lastOutcome == .ownAddress && addresses.isEmpty }

    /// The target as a missing seed; `nil`: each of its addresses leads to a living member, or to this node. Of several
    /// addresses, the one counts that is the most likely to have a node.
    func missingSeed(isLiving: (PeerAddress) -> Bool) -> MissingSeed? {
        if addresses.isEmpty { return leadsOnlyHere ? nil : MissingSeed(seed: text, outcome: lastOutcome) }
        let outcomes = missing { isLiving($0) || places[$0].map(isLiving) ?? false }.map { answers[$0] }
        guard let first = outcomes.first else { return nil }
        let outcome = outcomes.first { $0?.isMismatch == true } ?? outcomes.first { $0 != .refused } ?? first
        return MissingSeed(seed: text, outcome: outcome)
    }

    /// The name, for people.
    var text: String {
        switch name {
        case .seed(let text), .member(let text): text
        case .caller(let address): "\(address)"
        }
    }

    /// Whether the first try is under way, and no member lives at the target.
    func isUnanswered(isLiving: (PeerAddress) -> Bool) -> Bool {
        lastOutcome == nil && !addresses.contains(where: isLiving)
    }

    /// Time from the first to the last refusal of the current series.
    var hasRefusedFor: Duration? {
        guard let refusingSince, let lastRefusal else { return nil }
        return lastRefusal - refusingSince
    }

    /// Begins a try, which is given up at `limit`.
    mutating func begin(until limit: EngineInstant) -> [SeedJoiner.Step] {
        outcomes = []
        nextTry = limit
        if case .seed(let seed) = name, isHostName {
            // The name is resolved for each try, since the seed may have moved.
            isResolving = true
            return [.resolve(seed)]
        }
        pending = addresses
        return addresses.map { .pushPull($0) }
    }

    /// Takes the name service's `addresses`, and begins to ask those in `asked`, where no member lives. `hasLiving`:
    /// members live at other addresses of the name, so it has led to the cluster whatever the asked ones answer.
    mutating func resolved(
        _ addresses: [PeerAddress], asking asked: [PeerAddress], hasLiving: Bool
    ) -> [SeedJoiner.Step] {
        isResolving = false
        self.addresses = addresses
        answers = answers.filter { addresses.contains($0.key) }
        pending = asked
        if hasLiving { outcomes = [.joined] }
        return pending.map { .pushPull($0) }
    }

    /// Whether no try is needed, because a member lives at the address. Two kinds of target are tried all the same. A
    /// host name may also lead to nodes that have never met the living members. And a target that delays this node's
    /// start must be asked again, even if other members have since told of it.
    func isSettled(isLiving: (PeerAddress) -> Bool) -> Bool {
        !isHostName && !isTaken && addresses.contains(where: isLiving)
    }

    /// Notes the outcome for one address. Returns the outcome of the whole try when no other answer is awaited.
    mutating func answered(_ outcome: SeedJoiner.Outcome, from address: PeerAddress) -> SeedJoiner.Outcome? {
        guard pending.contains(address) else { return nil }
        pending.removeAll { $0 == address }
        outcomes.append(outcome)
        answers[address] = outcome
        return pending.isEmpty ? Self.summary(outcomes) : nil
    }

    /// Notes an accepted list from `address`, whose node gives `place` as its own address. No other node in the list
    /// has this node's name or identity any more.
    mutating func noteList(from address: PeerAddress, of place: PeerAddress) {
        guard addresses.contains(address) else { return }
        places = places.filter { addresses.contains($0.key) }
        places[address] = place
        if isTaken { lastOutcome = .joined }
    }

    /// Ends the try. Addresses that are still awaited count as silent.
    mutating func end(_ outcome: SeedJoiner.Outcome, at now: EngineInstant) {
        isResolving = false
        for address in pending { answers[address] = .noAnswer }
        pending = []
        lastOutcome = outcome
        if outcome == .noAnswer { hasBeenSilent = true }
        if outcome == .refused {
            refusingSince = refusingSince ?? now
            lastRefusal = now
        } else {
            refusingSince = nil
        }
    }

    /// One outcome for a seed with several addresses. One answer is enough, and the seed refuses only if all addresses
    /// do.
    private static func summary(_ outcomes: [SeedJoiner.Outcome]) -> SeedJoiner.Outcome {
        if outcomes.contains(.joined) { return .joined }
        let others = outcomes.filter { $0 != .ownAddress }
        return others.first { $0 != .refused } ?? others.first ?? .ownAddress
    }
}
