package import Transport

/// The peers that a node of a large cluster hands a broadcast to. The receivers pass on what is news to them.
///
/// All nodes stand in two rings: one in the order of their stream ids, and one in the order of the hashes of these ids.
/// A node sends to its two neighbours in each ring. Either ring alone reaches every node. Both together are a random
/// graph (Law and Siu, INFOCOM 2003), in which a hundred nodes are at most about seven steps apart. A receiver of changes
/// leaves out the sender, so a change costs three messages for each node.
package struct Overlay: Sendable {
    /// Number of random peers that get a message which is not passed on, such as a heartbeat.
    private static let sampleCount = 6

    /// All peers, in the given order.
    package let peers: [PeerAddress]
    private var neighbours: [PeerAddress] = []

    /// `own`: the stream id of this node. `peers`: those that can be reached now.
    package init(own: UInt64, peers: [(address: PeerAddress, stream: UInt64)]) {
        self.peers = peers.map(\.address)
        // Older builds rely on the first ring: each of their nodes sends to its successor there.
        for place in [{ $0 }, Self.hash] {
            let ring = peers.map { (distance: place($0.stream) &- place(own), address: $0.address) }
            for case let neighbour? in [ring.min(by: <), ring.max(by: <)] where !neighbours.contains(neighbour.address)
            {
                neighbours.append(neighbour.address)
            }
        }
    }

    /// The receivers of one broadcast.
    package func targets(
        for options: BroadcastOptions, using generator: inout some RandomNumberGenerator
    ) -> [PeerAddress] {
        // With few peers, replication expects the heartbeats of all.
        let count = peers.count > ClusterSize.maxDirectPeers ? Self.sampleCount : peers.count
        let all = options.isRepeated ? neighbours : Array(peers.shuffled(using: &generator).prefix(count))
        return all.filter { !options.skipping.contains($0) }
    }

    private static func hash(_ stream: UInt64) -> UInt64 {
        var generator = SeededGenerator(seed: stream)
        return generator.next()
    }
}
