internal import Transport

/// Whether other nodes reach this one at the address that it announces.
///
/// An incoming ping shows that they do, since it was sent to the announced address. If no ping comes, while other nodes
/// answer this node's dials and do not list it as alive, then none of them reaches it.
struct Reachability: Sendable {
    private static let maxSightings = 4

    /// Since when other nodes have answered while no ping came.
    private var silentSince: EngineInstant?
    private var answeredAt: EngineInstant = .zero
    /// No other node reaches this one. Stays set after a change of address, until a ping comes.
    private(set) var isLost = false
    /// The address that this node announces now has had its time, and no ping came.
    private(set) var isInVain = false
    /// Hosts from which this node's dials come, as the dialled nodes see them; the newest last.
    private(set) var sightings: [PeerAddress.Host] = []

    /// Whether other nodes answer, and it is not known yet whether they reach this one.
    var isInDoubt: Bool { silentSince != nil }

    /// Whether no other node reaches this one, although one has answered it lately.
    func onlyDialsOut(at now: EngineInstant) -> Bool { isLost && now - answeredAt < DialOutWatch.lifeMemory }

    /// Call when this node announces another address.
    mutating func moved() { (silentSince, isInVain, sightings) = (nil, false, []) }

    /// Notes a ping. Returns `true` if no node seemed to reach this one before.
    mutating func reached() -> Bool {
        defer { (silentSince, isLost, isInVain) = (nil, false, false) }
        return isLost
    }

    /// Notes the answer of a dialled node. `isListed`: it lists this node as alive. Returns `true` when it becomes
    /// certain that no other node reaches this one.
    mutating func answered(isListed: Bool, patience: Duration, at now: EngineInstant) -> Bool {
        // A line that was down meanwhile could bring no ping.
        if now - answeredAt > DialOutWatch.lifeMemory, !isInVain { silentSince = nil }
        answeredAt = now
        guard !isListed, !isInVain else { return false }
        guard let since = silentSince else {
            silentSince = now
            return false
        }
        guard now - since >= patience else { return false }
        defer { (isLost, isInVain) = (true, true) }
        return !isLost
    }

    mutating func seen(from host: PeerAddress.Host) {
        guard sightings.last != host else { return }
        sightings.removeAll { $0 == host }
        if sightings.count >= Self.maxSightings { sightings.removeFirst() }
        sightings.append(host)
    }
}
