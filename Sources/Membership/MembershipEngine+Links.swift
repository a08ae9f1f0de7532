package import Transport

/// Link states. They inform the operator, and change nothing that the engine sends.
extension MembershipEngine {
    /// The links that were not direct at the last review, sorted by name.
    package var linkFaults: [MemberLink] { linkWatch.faults }

    /// `linkFaults`, and a direct link for each other member that is alive, sorted by name.
    package var links: [MemberLink] {
        let faulty: Set<String> = Set(linkFaults.map(\.name))
        let direct: [MemberLink] = livingMembers.filter { $0.status == .alive && !faulty.contains($0.name) }.map {
            MemberLink(name: $0.name, state: .direct, address: $0.address)
        }
        return (linkFaults + direct).sorted { $0.name < $1.name }
    }

    /// Call this for `TransportEvent.unheard`.
    package mutating func noteUnheard(_ peer: PeerAddress, publisher: PeerAddress) {
        linkWatch.noteUnheard(peer, publisher: publisher)
    }

    /// Call this for messages of replication. A broadcast among them shows that its sender is heard again.
    package mutating func noteArrivals(_ arrivals: [Arrival]) { linkWatch.noteArrivals(arrivals) }

    /// Whether `reviewLinks` is due. It never is in a whole cluster that loses nothing.
    package mutating func takeLinkReview() -> Bool { linkWatch.takeReview(at: clock.time) }

    /// Updates `linkFaults`, and returns an event for each change.
    ///
    /// - Parameters:
    ///   - replicas: the names of the other replicas of the roster.
    ///   - silent: the peers whose heartbeats have been missing for long.
    package mutating func reviewLinks(replicas: [String], silent: Set<NodeID>) -> [MembershipEvent] {
        let living: [Member] = livingMembers
        let livingNames: Set<String> = Set(living.map(\.name))
        let absent: Set<String> = Set(replicas).subtracting(livingNames)
        let addresses: Set<PeerAddress> = Set(living.map(\.address))
        let listInterval: Duration = SWIMFormulas.pushPullInterval(
            configuration.pushPullInterval, memberCount: clusterSize)
        let dialInterval: Duration = configuration.joining.slowBackOff
        let now: EngineInstant = clock.time
        linkWatch.prune(
            absent: absent, at: now, memory: { ($0.isMismatch ? dialInterval : listInterval) * 3 },
            isLiving: { addresses.contains($0) })

        var found: [MemberLink] = living.compactMap { member in
            linkWatch.fault(
                of: member.name, at: member.address, isSilent: { member.nodeID.map { silent.contains($0) } ?? false },
                now: now)
        }
        // An unnamed seed matters only if it may be a node that this one misses.
        let missesNodes: Bool = !absent.isEmpty || living.isEmpty
        found += linkWatch.outsiderFaults { lastName(at: $0) }.filter {
            $0.isNamed ? !livingNames.contains($0.name) : missesNodes
        }
        found.sort { ($0.name, $0.address) < ($1.name, $1.address) }

        let before: Set<MemberLink> = Set(linkWatch.faults)
        let faultyBefore: Set<String> = Set(before.map(\.name))
        var names: Set<String> = []
        linkWatch.faults = found.filter { names.insert($0.name).inserted }
        return links.filter { $0.state == .direct ? faultyBefore.contains($0.name) : !before.contains($0) }.map {
            MembershipEvent.linkChanged($0, advice: $0.advice(for: local))
        }
    }

    /// Call this for each ack in a datagram, before its probe ends.
    mutating func noteLink(ofAck sequence: UInt32, from peer: PeerAddress) {
        // Also a late or relayed ack answers a message that this node has sent to `peer`.
        linkWatch.noteDirectAnswer(from: peer)
        guard let probe = prober.probe(sequence), peer != probe.address else { return }
        if case .indirect = probe.stage, table.livingSlot(at: peer) != nil {
            linkWatch.noteDetour(to: probe.address, sequence: sequence, at: clock.time)
        } else {
            // Address translation has changed the sender.
            linkWatch.noteDirectAnswer(from: probe.address)
        }
    }

    private func lastName(at address: PeerAddress) -> String? {
        if let slot = table[.retired].first(where: { table[$0].address == address }) { return table[slot].name }
        if let missed = missedMembers.first(where: { $0.address == address }) { return missed.name }
        return linkWatch.formerAddresses.filter { $0.value == address }.keys.min()
    }
}
