internal import Transport

/// Chooses how a message with changes travels: in one packet, in fragments, or by an exchange.
///
/// An exchange costs 2.5 round trips over datagrams. So it is left for changes above 32 KiB, and for large clusters.
struct ChangesSender: Sendable {
    let id: NodeID
    /// See `ReplicationConfiguration.maxMessageBytes`.
    var maxMessageBytes: Int

    /// The largest broadcast. An exchange could carry more, but later broadcasts would overtake it, and listeners miss it.
    func maxBatchBytes(_ table: PeerTable) -> Int {
        guard table.configuration.uses(.wholeBatches) else { return 0 }
        return max(maxMessageBytes, sendsFragments(table) ? Fragment.capacity(maxBytes: maxMessageBytes) : 0)
    }

    /// Sends a message to all peers that this node talks to, but those in `skipping`. `isOwn`: this node has written it, and does
    /// not merely relay it.
    func broadcast(
        _ forms: ChangesForms, skipping: [PeerAddress], isOwn: Bool, _ table: PeerTable,
        _ stats: inout ReplicationStats, using generator: inout SeededGenerator
    ) -> [ReplicationEffect] {
        // A node that joins later begins with a reconciliation.
        guard !table.isEmpty else { return [] }
        // A transport may give a broadcast to any member.
        guard !table.star.isSeparate else {
            stats.sentMessages += 1
            return send(forms, to: table.peers.map(\.address), table)
        }
        let addressees: [PeerAddress] = table.star.changesAddressees(isOwn: isOwn, skipping: skipping)
        let short: [[UInt8]]? = deltaPieces(of: forms, table)
        if let pieces = short ?? pieces(of: forms.whole, table) {
            stats.sentMessages += 1
            // Repetitions would multiply the bytes of large changes. A lost fragment is a gap like any other.
            var options = BroadcastOptions(skipping: skipping, isRepeated: pieces.count == 1)
            // Listeners read whole rows only.
            if short?.count == 1, forms.whole.count <= maxMessageBytes { options.forListeners = forms.whole }
            var effects: [ReplicationEffect] = pieces.map { .broadcast($0, options) }
            for peer in addressees { effects += pieces.map { .send($0, to: peer) } }
            return effects
        }
        let excluded: Set<PeerAddress> = table.star.standby.union(skipping + addressees)
        var targets: [PeerAddress] = table.peers.map(\.address).filter { !excluded.contains($0) }
        // In a large cluster a push goes to some peers, and they relay it.
        let reachesEveryone: Bool = targets.count <= ClusterSize.maxDirectPeers
        if !reachesEveryone {
            targets.shuffle(using: &generator)
            targets = Array(targets.prefix(Self.fanOut(targets.count)))
        }
        targets += addressees
        guard !targets.isEmpty else { return [] }
        stats.pushedMessages += 1
        return [push(forms.whole, reachesEveryone: reachesEveryone, to: targets)]
    }

    /// Sends a hub's batch to the attached peers. Each is spared the changes of its own site, which it has got directly.
    func forward(_ entries: [HubOutbox.Entry], to spokes: [ReplicationPeer], _ table: PeerTable) -> [ReplicationEffect]
    {
        let messages: [(entry: HubOutbox.Entry, place: StarPlace?, pieces: [[UInt8]]?)] = entries.map { entry in
            let short: [[UInt8]]? = deltaPieces(of: entry.forms, table)
            return (entry, table[entry.origin]?.place, short ?? pieces(of: entry.forms.whole, table))
        }
        var effects: [ReplicationEffect] = []
        var pushes: [[PeerAddress]] = Array(repeating: [], count: messages.count)
        // Messages share packets if those for one peer follow each other.
        for spoke in spokes {
            for (index, message) in messages.enumerated() {
                guard message.entry.origin != spoke.nodeID, message.place?.sharesSite(with: spoke.place) != true else {
                    continue
                }
                guard let pieces = message.pieces else {
                    pushes[index].append(spoke.address)
                    continue
                }
                for piece in pieces { effects.append(.send(piece, to: spoke.address)) }
            }
        }
        for (entry, targets) in zip(entries, pushes) where !targets.isEmpty {
            effects.append(push(entry.forms.whole, reachesEveryone: true, to: targets))
        }
        return effects
    }

    /// Sends a whole message to one peer.
    func send(_ message: [UInt8], to peer: PeerAddress, _ table: PeerTable) -> [ReplicationEffect] {
        send(ChangesForms(whole: message), to: [peer], table)
    }

    /// Sends a message to each of these peers, in its shortest form.
    func send(_ forms: ChangesForms, to peers: [PeerAddress], _ table: PeerTable) -> [ReplicationEffect] {
        guard let pieces = deltaPieces(of: forms, table) ?? pieces(of: forms.whole, table) else {
            return [push(forms.whole, reachesEveryone: true, to: peers)]
        }
        return peers.flatMap { peer in pieces.map { .send($0, to: peer) } }
    }

    /// In a large cluster each fragment would go to other peers, and few would get all.
    private func sendsFragments(_ table: PeerTable) -> Bool {
        !table.isEpidemic && table.configuration.uses(.fragments)
    }

    private func deltaPieces(of forms: ChangesForms, _ table: PeerTable) -> [[UInt8]]? {
        forms.deltas.flatMap { table.configuration.uses(.deltas) ? pieces(of: $0, table) : nil }
    }

    /// A changes message as messages of the transport; `nil`: it needs an exchange.
    private func pieces(of message: [UInt8], _ table: PeerTable) -> [[UInt8]]? {
        if message.count <= maxMessageBytes { return [message] }
        guard sendsFragments(table) else { return nil }
        return Fragment.split(message, maxBytes: maxMessageBytes)?.map { $0.encoded() }
    }

    private func push(_ message: [UInt8], reachesEveryone: Bool, to targets: [PeerAddress]) -> ReplicationEffect {
        let push = ReconciliationMessage.Push(reachedEveryone: reachesEveryone, sender: id, changes: message)
        return .push(ReconciliationMessage.push(push).encoded(), to: targets)
    }

    /// max(4, ceil(ln n) + 2). That many random targets reach nearly all of n peers if each one relays what is news to it.
    private static func fanOut(_ count: Int) -> Int {
        var logarithm: Int = 0
        var power: Double = 1
        while power < Double(count) {
            power *= 2.718281828
            logarithm += 1
        }
        return max(4, logarithm + 2)
    }
}
