internal import class Foundation.NSLock
import Transport

/// Knows which addresses belong to nodes of this program, and which to foreign agents.
///
/// A peer with the replication channel is always a node of this program. For other addresses the latest hint or
/// authenticated traffic decides.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
final class PeerDirectory: @unchecked Sendable {
    enum Kind: Sendable { case own, foreign }

    /// The number of latest addresses that are remembered for certain: twice the most peers of a node.
    static let capacity = 8_192

    private let lock = NSLock()
    private var replicating: Set<PeerAddress> = []
    private var kinds = RecentTable<PeerAddress, Kind>(capacity: capacity)

    /// `nil` for an unknown address.
    func kind(of address: PeerAddress) -> Kind? {
        lock.withLock { replicating.contains(address) ? .own : kinds[address] }
    }

    /// Records a hint of the node. For a peer with the replication channel it applies when the peer loses the channel.
    func introduce(_ address: PeerAddress, as kind: Kind) { lock.withLock { kinds[address] = kind } }

    /// Records the sealing of authenticated traffic.
    func observe(_ kind: Kind, at address: PeerAddress) {
        lock.withLock { if !replicating.contains(address) { kinds[address] = kind } }
    }

    /// Forgets that a node of this program has the address, because an agent may take it over.
    func doubt(_ address: PeerAddress) { lock.withLock { forgetOwn(address) } }

    func setPeers(_ peers: [Peer]) {
        let addresses = Set(peers.lazy.filter { $0.channels.has(.replication) }.map(\.address))
        lock.withLock {
            for address in addresses where !replicating.contains(address) { kinds[address] = nil }
            for address in replicating where !addresses.contains(address) { forgetOwn(address) }
            replicating = addresses
        }
    }

    private func forgetOwn(_ address: PeerAddress) {
        if kinds[address] == .own { kinds[address] = nil }
    }
}
