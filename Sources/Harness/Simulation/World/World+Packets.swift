internal import ACSCluster
internal import ACSMembership
internal import Transport

/// Packets on their way. Datagrams are lost, delayed, doubled or cut off. Connections hold frames back, or break.
extension World {
    func transmit(_ packet: ModelPacket, from: Int) {
        guard let to = SimulatedNode.index(packet.destination), to < nodes.count,
            nodes[to].address == packet.destination
        else { return }
        stats.packets += 1
        stats.packetBytes += packet.content.count
        nodes[from].link.add(bytes: packet.content.count)
        nodes[to].link.add(bytes: packet.content.count)
        trace.note(UInt64(from), UInt64(to), now.nanoseconds)
        trace.note(packet.content)
        checkKeys(in: packet.content, to: nodes[to], isUnasked: true)
        if network.isHalfOpen(from, to), options.transport == .udp || packet.isPublished { return }
        switch options.transport {
        case .udp: transmitDatagram(packet.content, from, to)
        case .zmq: transmitFrame(packet.content, from, to)
        }
    }

    private var pathDelay: Duration {
        var delay = generator.duration(in: options.faults.delay)
        if chance(options.faults.tailRate) { delay += generator.duration(in: .zero...options.faults.tail) }
        return delay
    }

    private func transmitDatagram(_ content: [UInt8], _ from: Int, _ to: Int) {
        guard network.passes(from, to), nodes[to].process != nil else { return }
        for _ in 0..<(chance(options.faults.duplication) ? 2 : 1) {
            if chance(options.faults.loss) {
                stats.lostPackets += 1
                continue
            }
            var content = content
            if chance(options.faults.corruption), Damage.strike(&content, using: &generator) {
                // The kernel drops the datagram. The decoders read it all the same, since damaged bytes must not crash
                // them.
                stats.damagedPackets += 1
                Damage.decode(content)
                continue
            }
            schedule(.packet(content, from: from), on: to, in: pathDelay)
        }
    }

    /// Hands a packet to a process, or keeps it for a paused one.
    func deliver(_ content: [UInt8], from: Int, to: Int) {
        guard let process = nodes[to].process else { return }
        guard !process.isPaused else {
            // The buffer of a socket is bounded. The newest packets beyond it are lost.
            if process.unread.count < 4_096 { process.unread.append((content, from)) }
            return
        }
        guard network.isReadable(from, to) else { return }
        for (channel, arrival) in process.transport.receive(content, from: nodes[from].address) {
            switch channel {
            case .membership: feed(.arrived([arrival], on: .membership), to: to)
            case .replication: process.inbox.append(CollectionOfOne(arrival))
            }
        }
        takeChanges(to)
        settle(to)
    }

    // MARK: Connections

    private func transmitFrame(_ content: [UInt8], _ from: Int, _ to: Int) {
        let place = network.place(from, to)
        guard case .up = network.connections[place].state, nodes[to].process != nil else {
            stats.lostPackets += 1
            // A message opens the missing connection, for the messages after it.
            dial(from, to, in: pathDelay * 3)
            return
        }
        guard network.connects(from, to) else {
            if network.connections[place].held.count < Network.maxHeld {
                network.connections[place].held.append(content)
            } else {
                stats.lostPackets += 1
            }
            noteCut(from, to)
            return
        }
        sendFrame(content, from, to)
    }

    private func sendFrame(_ content: [UInt8], _ from: Int, _ to: Int) {
        let place = network.place(from, to)
        // TCP repeats lost and damaged segments, after the time that it takes to notice.
        let isLost = chance(options.faults.loss) || chance(options.faults.corruption)
        let delay = pathDelay + (isLost ? .milliseconds(220) : .zero)
        let arrival = max(network.connections[place].lastArrival, now + delay)
        network.connections[place].lastArrival = arrival
        schedule(.process(.packet(content, from: from), to, epoch: nodes[to].epoch), at: arrival)
    }

    /// Notes that a connection passes nothing. It breaks after `Network.heartbeatTimeout`.
    private func noteCut(_ from: Int, _ to: Int) {
        let place = network.place(from, to)
        guard network.connections[place].cutSince == nil else { return }
        network.connections[place].cutSince = now
        schedule(.connection(from: from, to: to), in: .milliseconds(200))
    }

    /// Connects to new peers in both directions: one connection for messages to the peer, one for the peer's
    /// broadcasts.
    func connectPeers(of index: Int, _ peers: [Peer]) {
        guard options.transport == .zmq else { return }
        let subscribes = !isLarge(index)
        for peer in peers where !peer.isStandby {
            guard let peer = SimulatedNode.index(peer.address), peer < nodes.count else { continue }
            if subscribes, !network.connections[network.place(peer, index)].isSubscribed {
                network.connections[network.place(peer, index)].isSubscribed = true
                _ = setUpConnection()
            }
            dial(index, peer, in: generator.duration(in: .milliseconds(1)...(.milliseconds(20))))
            dial(peer, index, in: generator.duration(in: .milliseconds(1)...(.milliseconds(20))))
        }
    }

    private func dial(_ from: Int, _ to: Int, in delay: Duration) {
        let place = network.place(from, to)
        guard case .down = network.connections[place].state, network.connections[place].changesAt <= now else { return }
        let end = max(now + delay, setUpLink(from, to))
        network.connections[place].changesAt = end
        schedule(.connection(from: from, to: to), at: end)
    }

    /// Sets up the link for one direction of a pair, and returns when the processor is done with it. In a large cluster the
    /// link of the other direction serves both.
    private func setUpLink(_ from: Int, _ to: Int) -> EngineInstant {
        let back = network.connections[network.place(to, from)]
        guard isLarge(from), back.state == .up || back.changesAt > now else { return setUpConnection() }
        return back.state == .up ? now : back.changesAt
    }

    private func setUpConnection() -> EngineInstant {
        stats.connections += 1
        network.setUpsEnd = max(network.setUpsEnd, now) + options.setUpCost
        return network.setUpsEnd
    }

    /// As in the plugin, the members that a node has only heard of count too.
    private func isLarge(_ index: Int) -> Bool {
        guard options.hasOverlay, nodes.count > ClusterSize.maxDirectPeers, let process = nodes[index].process else {
            return false
        }
        return process.core.membership.clusterSize - 1 + process.core.membership.unconfirmedCount
            > ClusterSize.maxDirectPeers
    }

    /// The next step of a connection: it opens, sends what it has held back, or breaks.
    func proceedConnection(_ from: Int, _ to: Int) {
        let place = network.place(from, to)
        switch network.connections[place].state {
        case .down:
            guard nodes[from].process != nil, nodes[to].process != nil else { return }
            // The kernel makes the connections of a paused process too.
            guard network.connects(from, to) else {
                network.connections[place].changesAt = now + .milliseconds(700)
                return schedule(.connection(from: from, to: to), in: .milliseconds(700))
            }
            network.connections[place].state = .up
            network.connections[place].lastArrival = now
            if nodes[from].process?.isPaused == false { order(.connected, on: from) }
        case .up:
            guard let since = network.connections[place].cutSince else { return }
            if network.connects(from, to) {
                let held = network.connections[place].held
                network.connections[place].held = []
                network.connections[place].cutSince = nil
                for content in held { sendFrame(content, from, to) }
            } else if now - since >= Network.heartbeatTimeout {
                breakConnection(from, to)
                dial(from, to, in: .milliseconds(700))
            } else {
                schedule(.connection(from: from, to: to), in: .milliseconds(200))
            }
        }
    }

    private func breakConnection(_ from: Int, _ to: Int) {
        stats.lostPackets += network.connections[network.place(from, to)].held.count
        network.connections[network.place(from, to)] = Network.Connection()
    }

    /// Breaks all connections of a node whose process has ended.
    func breakConnections(of index: Int) {
        guard options.transport == .zmq else { return }
        for other in nodes.indices {
            breakConnection(index, other)
            breakConnection(other, index)
        }
    }
}
