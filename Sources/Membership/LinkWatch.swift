internal import Transport

/// Collects the signs of links that work only in part, by address. It only observes.
struct LinkWatch: Sendable {
    /// Most addresses with signs of each kind. Further ones are not watched.
    static let limit: Int = 1_024
    /// Random loss rarely hits this many probes in a row, and a short outage does not last this long.
    private static let lastingProbes: (count: Int, span: Duration) = (3, .seconds(8))
    /// A node that stops or starts can look out of reach, or like one of another transport, for a moment.
    private static let lastingAttempts: (count: Int, span: Duration) = (2, .seconds(4))
    /// How long the answers that lost the race of a probe may take to arrive.
    private static let lateAnswers: Duration = .seconds(1)

    /// Signs of one fault, with no sign against it in between.
    private struct Series {
        let first: EngineInstant
        var last: EngineInstant
        var count: Int = 0

        init(at now: EngineInstant) {
            first = now
            last = now
        }

        mutating func add(at now: EngineInstant) {
            count += 1
            last = now
        }

        func reaches(_ bound: (count: Int, span: Duration)) -> Bool {
            count >= bound.count && last - first >= bound.span
        }
    }

    /// The probes of a living member that only a helper or an exchange has answered.
    private struct Detour {
        var probes: Series
        var lastSequence: UInt32 = 0
        /// The value of `probes.count` when an exchange last answered.
        var countAtStream: Int?
    }

    /// The attempts to reach a node that runs, but is no living member here.
    private struct Outsider {
        let state: MemberLink.State
        let name: String?
        var attempts: Series
        var wasUnanswered: Bool = false
    }

    private var detours: [PeerAddress: Detour] = [:]
    private var publishers: [PeerAddress: PeerAddress] = [:]
    private var outsiders: [PeerAddress: Outsider] = [:]
    /// The last addresses of absent replicas that the member table has forgotten, by name.
    private(set) var formerAddresses: [String: PeerAddress] = [:]
    /// The links that were not direct at the last review, sorted by name.
    var faults: [MemberLink] = []
    private var reviews = RateWindow(every: .milliseconds(500))

    /// The size of the largest table.
    var count: Int { max(detours.count, publishers.count, outsiders.count, formerAddresses.count) }

    // MARK: - Signs

    mutating func noteDirectAnswer(from peer: PeerAddress) { if !detours.isEmpty { detours[peer] = nil } }

    mutating func noteDetour(to peer: PeerAddress, sequence: UInt32, at now: EngineInstant) {
        guard detours[peer] != nil || detours.count < Self.limit else { return }
        detours[peer, default: Detour(probes: Series(at: now))].probes.add(at: now)
        detours[peer]?.lastSequence = sequence
    }

    /// The probe may be over, since a helper is often quicker than an exchange.
    mutating func noteStreamAnswer(sequence: UInt32) {
        guard let found = detours.first(where: { $0.value.lastSequence == sequence }) else { return }
        detours[found.key]?.countAtStream = found.value.probes.count
    }

    mutating func noteUnheard(_ peer: PeerAddress, publisher: PeerAddress) {
        if publishers[peer] != nil || publishers.count < Self.limit { publishers[peer] = publisher }
    }

    mutating func noteArrivals(_ arrivals: [Arrival]) {
        guard !publishers.isEmpty else { return }
        for arrival in arrivals where arrival.delivery != .unicast { publishers[arrival.sender] = nil }
    }

    mutating func noteOutsider(_ peer: PeerAddress, _ state: MemberLink.State, name: String?, at now: EngineInstant) {
        guard outsiders[peer] != nil || outsiders.count < Self.limit else { return }
        if outsiders[peer]?.state != state {
            outsiders[peer] = Outsider(state: state, name: name, attempts: Series(at: now))
        }
        outsiders[peer]?.attempts.add(at: now)
        outsiders[peer]?.wasUnanswered = false
    }

    /// A push/pull with `peer` has ended.
    mutating func noteDial(to peer: PeerAddress, _ outcome: SeedJoiner.Outcome, at now: EngineInstant) {
        if outcome.isMismatch {
            noteOutsider(peer, outcome == .otherKey ? .otherKey : .otherTransport, name: nil, at: now)
        } else if let outsider = outsiders[peer], outsider.state.isMismatch {
            // Another transport may also end a dial with a reset, which counts as no answer.
            outsiders[peer]?.wasUnanswered = true
            if outcome != .noAnswer || outsider.wasUnanswered { outsiders[peer] = nil }
        }
    }

    /// Another member says that this one has failed or left.
    mutating func noteGone(_ name: String) {
        if !outsiders.isEmpty { outsiders = outsiders.filter { $0.value.name != name } }
    }

    mutating func noteForgotten(_ name: String, at address: PeerAddress) {
        if formerAddresses.count < Self.limit { formerAddresses[name] = address }
    }

    // MARK: - Findings

    mutating func takeReview(at now: EngineInstant) -> Bool {
        (count > 0 || !faults.isEmpty) && reviews.take(of: 1, at: now)
    }

    /// Drops the signs that no longer apply. `memory`: how long an attempt with that finding counts.
    mutating func prune(
        absent: Set<String>, at now: EngineInstant, memory: (MemberLink.State) -> Duration,
        isLiving: (PeerAddress) -> Bool
    ) {
        detours = detours.filter { isLiving($0.key) }
        publishers = publishers.filter { isLiving($0.key) }
        outsiders = outsiders.filter { !isLiving($0.key) && now - $0.value.attempts.last < memory($0.value.state) }
        formerAddresses = formerAddresses.filter { absent.contains($0.key) }
    }

    /// The fault of the link to a living member. `isSilent`: its heartbeats have been missing for long. One probe is
    /// enough then, which matters where each member is probed seldom.
    func fault(of name: String, at address: PeerAddress, isSilent: () -> Bool, now: EngineInstant) -> MemberLink? {
        if let detour = detours[address],
            detour.probes.reaches(Self.lastingProbes) || (now - detour.probes.first >= Self.lateAnswers && isSilent())
        {
            let hasStream: Bool =
                detour.countAtStream.map { detour.probes.count - $0 < Self.lastingProbes.count } ?? false
            return MemberLink(name: name, state: hasStream ? .onlyTCP : .throughOthers, address: address)
        }
        return publishers[address].map { MemberLink(name: name, state: .publisherOutOfReach, address: $0) }
    }

    /// The links to nodes that are no living members, in no order. `name`: that of the last member at an address.
    func outsiderFaults(name: (PeerAddress) -> String?) -> [MemberLink] {
        outsiders.filter { $0.value.attempts.reaches(Self.lastingAttempts) }.map { address, outsider in
            let known: String? = outsider.name ?? name(address)
            return MemberLink(name: known ?? "\(address)", state: outsider.state, address: address)
        }
    }
}
