internal import Transport

/// Chooses the address that other nodes dial, and checks it again and again: a machine gets its network late, moves, or
/// has several addresses of which only one can be reached.
///
/// A value without I/O, which asks the system through `Machine`. If the node is bound to a single address, that address
/// stays. If it is bound to all interfaces, the first choice is the address from which this machine sends to other
/// nodes.
struct AnnouncedAddressFinder: Sendable {
    /// The questions to the system.
    struct Machine: Sendable {
        /// All addresses that lead to the node; `nil` if the system cannot list them now.
        var all: @Sendable () -> [PeerAddress]?
        /// The address from which the machine would send to `target`.
        var source: @Sendable (_ target: PeerAddress) -> PeerAddress?
    }

    /// The facts that the node knows about other nodes.
    struct Others: Sendable {
        /// The addresses of living members, and of the nodes that this one tries to join.
        var addresses: [PeerAddress] = []
        /// The hosts from which this node's dials come, as the dialled nodes see them.
        var seenHosts: [PeerAddress.Host] = []
        /// No other node reaches this one. Stays set after a change of address, until a node does.
        var cannotReach = false
        /// No other node reaches this one at its current address, although they have had time to.
        var isInVain = false
    }

    /// Documentation addresses (RFC 5737, RFC 3849). The node sends nothing there, and only asks the system for the
    /// route.
    private static let world = [
        PeerAddress(host: .v4(0xc000_0201), port: 9), PeerAddress(host: .v6(high: 0x2001_0db8 << 32, low: 1), port: 9),
    ]

    private static let maxPatience = 600

    private let bound: PeerAddress
    private let machine: Machine
    /// The address that this node announces.
    private(set) var address: PeerAddress
    /// All addresses that lead to this node.
    private(set) var all: [PeerAddress] = []
    /// Whether the addresses of other nodes were known when `address` was chosen.
    private var isFromOthers = false
    /// Whether other nodes see `address`, but the machine does not have it: there is address translation between them.
    private var isTranslated = false
    /// The number of checks that found the current address in vain, and the number after which the node tries another
    /// one.
    private var looksInVain = 0
    private var patience = 1
    /// Addresses at which no other node reached this one, since a node last did.
    private var vain: [PeerAddress] = []

    /// - Parameter bound: a wildcard, or the address itself.
    init(bound: PeerAddress, machine: Machine, towards others: [PeerAddress]) {
        self.bound = bound
        self.machine = machine
        address = bound
        _ = look(Others(addresses: others))
    }

    /// Checks the address. Returns `true` if the node must announce another one.
    mutating func look(_ others: Others) -> Bool {
        guard let found = machine.all() else { return false }
        all = found
        guard bound.isUnspecified else { return false }
        if !others.cannotReach { (looksInVain, patience, vain) = (0, 1, []) }
        let targets = others.addresses.filter { !all.contains($0) }
        let isLoopbackInVain =
            address.isLoopback && (targets.isEmpty ? all : targets).contains { !$0.isLoopback }
        let isGone = !all.contains(address) && !isTranslated
        let knowsMore = !isFromOthers && !targets.isEmpty
        let isInVain = others.isInVain && isPatienceOver()
        guard isGone || isLoopbackInVain || knowsMore || isInVain else { return false }
        if isInVain, !vain.contains(address) { vain.append(address) }
        let candidates = candidates(targets, isInVain ? others.seenHosts : [])
        // When all have been tried in vain, each has another turn.
        if candidates.allSatisfy(vain.contains) { vain = [] }
        guard let best = candidates.first(where: { !vain.contains($0) }) else { return false }
        (isFromOthers, isTranslated) = (!targets.isEmpty, !all.contains(best))
        defer { address = best }
        return best != address
    }

    /// Whether it is time to try another address. Each further address that is tried in vain stays for twice as long.
    private mutating func isPatienceOver() -> Bool {
        looksInVain += 1
        guard looksInVain >= patience else { return false }
        (looksInVain, patience) = (0, min(patience * 2, Self.maxPatience))
        return true
    }

    /// The addresses that may be right, the best first.
    private func candidates(_ targets: [PeerAddress], _ seenHosts: [PeerAddress.Host]) -> [PeerAddress] {
        var found = targets.compactMap(machine.source)
        if !targets.isEmpty { found += seenHosts.map { PeerAddress(host: $0, port: bound.port) } }
        found += Self.world.compactMap(machine.source)
        found += all.filter { !$0.isLoopback }
        found += all + [PeerAddress(host: .v4(0x7f00_0001), port: bound.port)]
        if targets.contains(where: { !$0.isLoopback }), found.contains(where: { !$0.isLoopback }) {
            found.removeAll(where: \.isLoopback)
        }
        // A socket that is bound for IPv4 alone receives nothing over IPv6.
        if case .v4 = bound.host { found.removeAll { $0.hostBytes.count != 4 } }
        return found
    }
}
