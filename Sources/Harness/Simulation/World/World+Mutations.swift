internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Mechanisms that are switched off here: the world drops effects of the core or lets them fail, and the core does not
/// know.
extension World {
    /// Whether to carry out an effect.
    func permits(_ effect: NodeCore.Effect, of index: Int) -> Bool {
        guard !options.without.isEmpty else { return true }
        switch effect {
        case .send(let message, .membership, _), .broadcast(let message, .membership, _):
            return permits(membership: message, of: index)
        case .broadcast(let message, .replication, let options):
            return permits(replication: message, options)
        case .dial(let id, let address): return permits(dial: id, address, of: index)
        default: return true
        }
    }

    /// The switches of an engine's configuration that have the names of mechanisms that are off.
    func disabledRules<Switch: RawRepresentable<String> & Hashable>() -> Set<Switch> {
        Set(options.without.compactMap { Switch(rawValue: $0.rawValue) })
    }

    /// With `resurrectionFilter` off, every sender counts as having the receiver's floor.
    func trusted(_ floor: Watermark, by node: SimulatedNode) -> Watermark {
        options.without.contains(.resurrectionFilter) ? node.replica.gc.state.watermark : floor
    }

    /// The request as the store gets it.
    func mutated(_ request: GCRequest, by node: SimulatedNode) -> GCRequest {
        switch request {
        case .forget where options.without.contains(.guests): .forget([])
        case .open(let plan) where options.without.contains(.gc):
            .open(Round.Plan(leader: plan.leader, age: .seconds(86_400)))
        case .prepare where options.without.contains(.proposals): .amend(Roster())
        case .meet(let state) where options.without.contains(.siteWatermarks) && node.place?.isHub == true:
            .meet(claimingAllSites(state))
        case .enter(let watermark, let generation)
        where options.without.contains(.siteWatermarks) && node.place?.isHub == true:
            .enter(claimingAllSites(watermark), generation)
        default: request
        }
    }

    private func claimingAllSites(_ watermark: Watermark) -> Watermark {
        watermark.isEmpty ? watermark : watermark.extended(to: Set(siteNames.map { SiteID($0) }))
    }

    private func claimingAllSites(_ state: GCState) -> GCState {
        var bytes: [UInt8] = []
        claimingAllSites(state.watermark).append(to: &bytes)
        var (changed, reader): (GCState, ByteReader) = (state, ByteReader(bytes))
        return (try? changed.decode(.watermark, from: &reader)) == nil ? state : changed
    }

    private func permits(membership message: [UInt8], of index: Int) -> Bool {
        switch try? MemberlistCodec.decode(message) {
        case .indirectPing: !options.without.contains(.indirectProbes)
        case .alive(let body) where body.node == nodes[index].name && isServing(index):
            !options.without.contains(.refutation)
        default: true
        }
    }

    private func permits(replication message: [UInt8], _ broadcast: BroadcastOptions) -> Bool {
        // Only a relayed message names peers to skip, which have it already.
        if options.without.contains(.relays), !broadcast.skipping.isEmpty { return false }
        let isHeartbeat = ReplicationMessage.number(of: message[...]) == nil
        return !options.without.contains(isHeartbeat ? .heartbeats : .eagerBroadcast)
    }

    /// With `failover` off, a node that starts may dial only the first donor that it has tried.
    private func permits(dial id: ExchangeID, _ address: PeerAddress, of index: Int) -> Bool {
        guard options.without.contains(.failover), id.channel == .replication, let process = nodes[index].process,
            !process.core.isReady
        else { return true }
        let first = process.firstDonor ?? address
        process.firstDonor = first
        if first == address { return true }
        perform(in: .milliseconds(100), whileRunning: index) { $0.order(.exchange(id, .ended(.noAnswer)), on: index) }
        return false
    }

    /// Whether to send a message of an exchange. Where it is `false`, the exchange was broken here.
    func permits(_ message: [UInt8], on id: ExchangeID, _ number: Int, of index: Int) -> Bool {
        if options.without.contains(.parts), id.channel == .replication, hasPart(message, of: index) {
            breakExchange(number, side: id.isDialled ? 0 : 1, seen: .noAnswer)
            return false
        }
        guard !options.without.isEmpty, id.isDialled else { return true }
        switch id.channel {
        case .replication:
            let isOff =
                options.without.contains(.walks)
                || (options.without.contains(.handOver) && nodes[index].process?.isLeaving == true)
            guard isOff, case .open? = try? ReconciliationMessage.decode(message) else { return true }
            answerFalsely(
                [.accepted(wallMilliseconds: 0), .done(isSynced: false)].map { (message: ReconciliationMessage) in
                    message.encoded()
                },
                number)
            return true
        case .membership:
            let isOff =
                switch try? MemberlistCodec.decodeStream(message) {
                case .ping: options.without.contains(.indirectProbes)
                // An open node sends a join only to find lost members again.
                case .pushPull(let state):
                    state.isJoin && options.without.contains(.rejoining) && isServing(index)
                default: false
                }
            if isOff { breakExchange(number, side: 0, seen: .noAnswer) }
            return !isOff
        }
    }

    /// Whether the message has a part of a record that is too large for the transports, which take 1 MiB.
    private func hasPart(_ message: [UInt8], of index: Int) -> Bool {
        guard case .rows(let rows)? = try? ReconciliationMessage.decode(message) else { return false }
        return rows.contains { nodes[index].replica.rows[$0.key.text]?.bytes.count ?? 0 > 1 << 20 }
    }
}
