internal import ACSZMQWire
import Transport

/// The peers of `setPeers`: the channels that each takes, and its last welcome. Confined to the owner thread.
final class PeerTable {
    private struct Entry {
        var channels: Channels
        var hello: Hello?
    }

    /// The receivers of a broadcast.
    struct Audience {
        /// Number of peers that take the channel.
        var listenerCount = 0
        /// Streams of the peers that do not take it.
        var deafStreams: [UInt64] = []
        /// The highest version that every peer understands, as far as their welcomes
        /// tell: all peers get the same frame.
        var version: UInt8
    }

    private var entries: [PeerAddress: Entry] = [:]
    /// Whether links are shared, and broadcasts go over the overlay. `Mesh` decides.
    var isLarge = false

    /// Replaces the list. Returns the addresses that have left it, and those that are new.
    func replace(with list: [Peer]) -> (gone: [PeerAddress], newcomers: [PeerAddress]) {
        let wanted = Dictionary(list.map { ($0.address, $0.channels) }) { _, last in last }
        let gone = entries.keys.filter { wanted[$0] == nil }
        for address in gone { entries[address] = nil }
        var newcomers: [PeerAddress] = []
        for (address, channels) in wanted {
            if entries[address] == nil { newcomers.append(address) }
            entries[address, default: Entry(channels: channels)].channels = channels
        }
        return (gone, newcomers)
    }

    var count: Int { entries.count }

    var addresses: some Sequence<PeerAddress> { entries.keys }

    var list: [Peer] { entries.map { Peer(address: $0.key, channels: $0.value.channels) } }

    func contains(_ address: PeerAddress) -> Bool { entries[address] != nil }

    /// Whether the peer takes the channel; `nil` when the address is not a peer's.
    func takes(_ channel: Channel, _ address: PeerAddress) -> Bool? { entries[address]?.channels.has(channel) }

    /// Stores a peer's welcome. Returns `false` when the address is not a peer's.
    func note(_ hello: Hello, of address: PeerAddress) -> Bool {
        guard entries[address] != nil else { return false }
        entries[address]?.hello = hello
        return true
    }

    /// The receivers of a broadcast that skips no peer.
    func audience(of channel: Channel, versions: ClosedRange<UInt8>) -> Audience {
        var audience = Audience(version: version(of: versions))
        for entry in entries.values {
            if entry.channels.has(channel) {
                audience.listenerCount += 1
            } else if let hello = entry.hello {
                audience.deafStreams.append(hello.stream)
            }
        }
        return audience
    }

    /// The highest of `versions` that every peer understands, as far as their welcomes tell.
    func version(of versions: ClosedRange<UInt8>) -> UInt8 {
        entries.values.reduce(versions.upperBound) { version, entry in
            min(version, entry.hello?.commonVersion(with: versions) ?? version)
        }
    }

    /// The streams of the peers that a broadcast skips, and how many of these peers take the channel.
    func skipped(_ addresses: [PeerAddress], on channel: Channel) -> (streams: [UInt64], listenerCount: Int) {
        if addresses.isEmpty { return ([], 0) }
        let streams = addresses.compactMap { entries[$0]?.hello?.stream }
        return (streams, Set(addresses).count { takes(channel, $0) == true })
    }
}
