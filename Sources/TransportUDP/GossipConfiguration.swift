import Transport

/// Settings of the epidemic broadcast and its queues. The defaults suit a local network.
package struct GossipConfiguration: Hashable, Sendable {
    /// The room in a packet before sealing: 1,200 bytes, minus the cluster's label and, with a key,
    /// `PacketSeal.overheadBytes`.
    package var packetContentBytes = PacketCodec.maxPacketBytes
    /// Up to this many peers a broadcast goes to all of them at once. Default 30: one packet for each peer costs less
    /// than the rounds of an epidemic.
    package var directPeers = ClusterSize.maxDirectPeers
    /// With more than `directPeers` peers a broadcast goes to at least this many at once. Default 4.
    package var minFanOut = 4
    /// The most alive messages that go out at once in each `gossipInterval`, in clusters with more than 16 peers.
    /// Further ones share the packets of the next gossip round, and so do all of the next interval: see `NewsRate`.
    /// Default 4. Without this limit, a thousand nodes that start together would each send a packet for every member
    /// that they meet, to nine peers.
    package var maxPromptNews = 4
    /// Transmissions of one broadcast per power of ten of nodes: memberlist's RetransmitMult. Default 4.
    package var transmitFactor = 4
    /// The time between gossip rounds while broadcasts are queued: memberlist's GossipInterval. Default 200 ms.
    package var gossipInterval: Duration = .milliseconds(200)
    /// The number of peers in a gossip round: memberlist's GossipNodes. Default 3.
    package var gossipPeers = 3
    /// The most packets for one peer in a gossip round, so that a burst does not take many rounds. Default 8.
    package var gossipPacketsPerPeer = 8
    /// The most packets that one peer gets in a row before pacing starts. Default 64: they fit into the receive buffer
    /// of a system that allows only the default of 208 KiB.
    package var burstPackets = 64
    /// The time between packets for one peer after the burst. Default 20 µs: 50 packets per millisecond, 60 MB/s, about
    /// half of a gigabit link, and some 250,000 messages of 200 bytes per second. One receiving core can take this
    /// from several senders at once.
    package var packetInterval: Duration = .microseconds(20)
    /// The pause before held-back packets are tried again. Default 0.5 ms, so that they are sent 25 at a time.
    package var pacingPause: Duration = .microseconds(500)
    /// The most bytes of membership messages that wait for particular peers. The same limit applies separately to
    /// messages queued for repetition. Default 1 MiB: the news of 4,096 members.
    package var maxMembershipBytes = 1024 * 1024
    /// The same for replication. Default 8 MiB.
    package var maxReplicationBytes = 8 * 1024 * 1024
    /// The most peers. Those with the highest addresses are left out. Default 4,096.
    package var maxPeers = 4_096

    package init() {}

    /// The limit for each queue of one channel, in bytes.
    func maxBytes(for channel: Channel) -> Int { channel == .membership ? maxMembershipBytes : maxReplicationBytes }

    /// The invalid settings, each with its name and the allowed values; empty when all are valid.
    func faults() -> [String] {
        var faults: [String] = []
        let counts = [
            ("directPeers", directPeers), ("minFanOut", minFanOut), ("transmitFactor", transmitFactor),
            ("gossipPeers", gossipPeers), ("gossipPacketsPerPeer", gossipPacketsPerPeer),
            ("burstPackets", burstPackets), ("maxPromptNews", maxPromptNews), ("maxPeers", maxPeers),
        ]
        for (key, value) in counts where !(1...65_536).contains(value) {
            faults.append("gossip.\(key) is \(value), it must be between 1 and 65536")
        }
        for (key, value) in [("maxMembershipBytes", maxMembershipBytes), ("maxReplicationBytes", maxReplicationBytes)]
        where value < 64 * 1024 { faults.append("gossip.\(key) is \(value), it must be at least 65536") }
        if !(256...PacketCodec.maxPacketBytes).contains(packetContentBytes) {
            faults.append("gossip.packetContentBytes is \(packetContentBytes), it must be between 256 and 1200")
        }
        for (key, value) in [
            ("gossipInterval", gossipInterval), ("packetInterval", packetInterval), ("pacingPause", pacingPause),
        ] where value <= .zero { faults.append("gossip.\(key) must be positive") }
        return faults
    }
}
