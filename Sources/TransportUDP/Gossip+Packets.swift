internal import DequeModule
package import Transport
import TransportKit

/// Packing: which messages go into which packet, and when the packet may be sent.
extension Gossip {
    /// Returns packets that may be sent at `now`, at most `limit`. Call it until it returns none.
    package mutating func nextPackets(at now: EngineInstant, limit: Int) -> [Packet] {
        news.enter(now)
        if let round = nextRound, round <= now { runRound(at: now) }
        var packets: [Packet] = []
        let waitingCount: Int = ready.count + active.count
        if waitingCount > 0 { packets.reserveCapacity(min(limit, waitingCount)) }
        while packets.count < limit, let packet = ready.popFirst() { packets.append(packet) }
        var heldBack: [PeerAddress] = []
        while packets.count < limit, let address = active.popFirst() {
            guard let index = destinations.index(forKey: address) else { continue }
            if destinations.values[index].nextDue > now + burstTime {
                heldBack.append(address)
                continue
            }
            // The destination is taken out while it changes: changed inside the dictionary, its queues would be copied
            // for each packet.
            var destination: Destination = Destination()
            swap(&destination, &destinations.values[index])
            if let content = pack(for: &destination, at: now) {
                destination.nextDue = max(destination.nextDue, now) + configuration.packetInterval
                packets.append(Packet(destination: address, content: content))
            }
            destination.isActive = !destination.isIdle
            if destination.isActive { active.append(address) }
            destinations.values[index] = destination
        }
        for address in heldBack { active.append(address) }
        heldBackUntil = !heldBack.isEmpty && active.count == heldBack.count ? now + configuration.pacingPause : nil
        forgetIdleStrangers(keeping: packets.isEmpty ? 256 : Self.maxStrangers / 2)
        return packets
    }

    /// Makes the next packet of the messages that wait for a destination, and fills it up with queued broadcasts. `nil`
    /// when all waiting messages were replaced or dropped.
    private mutating func pack(for destination: inout Destination, at now: EngineInstant) -> [UInt8]? {
        var packet = PacketSpace(capacity: configuration.packetContentBytes)
        var finished = PerChannel<[WaitingParts.Repetition]>(repeating: [])
        // Membership goes first, because probes must not wait behind data. While data waits, membership takes only half
        // the packet. When the previous packet had no room for data, data goes first.
        let hasReplication = destination.hasWaiting(.replication)
        var replicationParts = 0
        if destination.owesReplication {
            replicationParts += fill(&packet, from: &destination, .replication, share: .max, &finished)
        }
        let share = hasReplication ? configuration.packetContentBytes / 2 : .max
        fill(&packet, from: &destination, .membership, share: share, &finished)
        replicationParts += fill(&packet, from: &destination, .replication, share: .max, &finished)
        fill(&packet, from: &destination, .membership, share: .max, &finished)
        destination.owesReplication = replicationParts == 0 && destination.hasWaiting(.replication)
        guard packet.partCount > 0 else { return nil }
        piggyback(on: &packet, channels: destination.channels ?? [])
        putBack()
        for channel in Channel.allCases {
            for message in finished[channel] {
                queues[channel].add(
                    message.part, key: message.key, transmits: message.transmits,
                    isEverywhere: message.transmits >= peerCount(on: channel))
                if nextRound == nil { nextRound = now + configuration.gossipInterval }
            }
        }
        return packet.encoded()
    }

    /// Moves waiting parts into the packet while they fit and stay within `share` bytes; the first part may exceed
    /// `share`. Returns the number of parts.
    @discardableResult
    private mutating func fill(
        _ packet: inout PacketSpace, from destination: inout Destination, _ channel: Channel, share: Int,
        _ finished: inout PerChannel<[WaitingParts.Repetition]>
    ) -> Int {
        var filledBytes = 0
        var filledCount = 0
        while let number = destination.waiting[channel].first {
            if let part = waitingParts[channel].part(number) {
                guard filledBytes == 0 || filledBytes + part.count <= share, packet.add(part) else { break }
                filledBytes += part.count
                filledCount += 1
                noteSent(part, on: channel)
                if let repetition = waitingParts[channel].release(number) {
                    finished[channel].append(repetition)
                }
            }
            _ = destination.waiting[channel].popFirst()
        }
        return filledCount
    }

    /// Fills the rest of a packet with queued broadcasts. Membership goes first, but takes only half the room while
    /// replication waits.
    private mutating func piggyback(on packet: inout PacketSpace, channels: Channels) {
        let takesMembership = channels.has(.membership) && !queues[.membership].isEmpty
        let takesReplication = channels.has(.replication) && !queues[.replication].isEmpty
        if takesMembership { piggyback(on: &packet, .membership, share: takesReplication ? packet.room / 2 : .max) }
        if takesReplication { piggyback(on: &packet, .replication, share: .max) }
        if takesMembership { piggyback(on: &packet, .membership, share: .max) }
    }

    private mutating func piggyback(on packet: inout PacketSpace, _ channel: Channel, share: Int) {
        var left = share
        while let part = queues[channel].take(atMost: min(left, packet.room)) {
            guard packet.add(part) else { return }
            left -= part.count
            noteSent(part, on: channel)
        }
    }

    private mutating func putBack() {
        for channel in Channel.allCases where queues[channel].hasTaken {
            queues[channel].putBack(limit: transmitLimit(peerCount: peerCount(on: channel)))
        }
    }

    /// Runs one gossip round: sends queued broadcasts to a few random peers. Each peer gets a message at most once in a
    /// round.
    private mutating func runRound(at now: EngineInstant) {
        nextRound = nil
        var chosen: [PeerAddress] = []
        for channel in Channel.allCases where !queues[channel].isEmpty {
            // The channel has no peers any more, so its queue is emptied.
            if peers[channel].isEmpty {
                queues[channel] = BroadcastQueue(maxBytes: configuration.maxBytes(for: channel))
            }
            for address in sample(configuration.gossipPeers, on: channel, skipping: chosen)
            where chosen.count < configuration.gossipPeers { chosen.append(address) }
        }
        for address in chosen {
            guard let channels = destinations[address]?.channels else { continue }
            for _ in 0..<configuration.gossipPacketsPerPeer {
                var packet = PacketSpace(capacity: configuration.packetContentBytes)
                piggyback(on: &packet, channels: channels)
                guard packet.partCount > 0 else { break }
                ready.append(Packet(destination: address, content: packet.encoded()))
                let due = destinations[address]?.nextDue ?? now
                destinations[address]?.nextDue = max(due, now) + configuration.packetInterval
            }
            putBack()
        }
        if queues.all.contains(where: { !$0.isEmpty }) { nextRound = now + configuration.gossipInterval }
    }

    /// Forgets addresses that are not peers and for which no message waits, if there are more than `limit`. They are
    /// kept for a while for pacing.
    mutating func forgetIdleStrangers(keeping limit: Int) {
        guard strangerCount > limit else { return }
        destinations = destinations.filter { $0.value.channels != nil || $0.value.isActive }
    }

    /// The number of remembered addresses that are not peers.
    var strangerCount: Int { destinations.count - peerAddressCount }
}
