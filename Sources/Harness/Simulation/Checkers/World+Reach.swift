internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// A write soon reaches the nodes that its writer reaches, and later those that only a third node reaches.
extension World {
    private static let soon: Duration = .seconds(2)
    /// The time for a write that needs a third node. With a hub, nodes have a minute to talk directly again. With the
    /// profile `lan` they need far less.
    private var later: Duration { .seconds(options.replication.idleHeartbeatInterval == nil ? 12 : 60) }
    /// A mended path may take this long until it is used again.
    private static let settling: Duration = .seconds(3)

    /// `writer` has acknowledged these rows. Checks 2 s later that every node has them which the writer could reach
    /// directly, and later those that it could reach through one other node.
    func expectSoon(_ rows: [EncodedRow], from writer: Int) {
        guard options.faults.onlyTouchPaths, nodes.count > 2 else { return }
        let since = ago(Self.settling)
        guard now - .zero > Self.settling else { return }
        let peers = nodes.indices.map(peerIndices)
        let near: [SimulatedNode] = nodes.filter { !options.hasHub || isNear($0, nodes[writer]) }
        expect(rows, from: writer, on: near, within: Self.soon, peers, since: since, throughOthers: false)
        expect(rows, from: writer, on: nodes, within: later, peers, since: since)
    }

    /// Whether a write goes from one node to the other without waiting for a batch of the hub.
    private func isNear(_ one: SimulatedNode, _ other: SimulatedNode) -> Bool {
        one.name == one.hub || other.name == other.hub || one.site != nil && one.site == other.site
    }

    private func expect(
        _ rows: [EncodedRow], from writer: Int, on readers: [SimulatedNode], within soon: Duration, _ peers: [Set<Int>],
        since: EngineInstant, throughOthers: Bool = true
    ) {
        perform(in: soon) { world in
            for reader in readers where reader.index != writer {
                let hasWay = (throughOthers ? Array(world.nodes.indices) : [writer]).contains { middle in
                    world.isWay(writer, middle, reader.index, peers, since: since)
                }
                guard hasWay else { continue }
                for row in rows
                where reader.holds(row.key.text) && reader.replica.rows[row.key.text]?.includes(row) != true {
                    // The longer time is enough for a delete, and for the collection of its tombstone.
                    if throughOthers, world.graveyard.hasEnded(row.key.text, row.header.presenceStamp) { continue }
                    world.violate(.lateWrite, "\(reader.name) has not got \(row.key) of node-\(writer) in \(soon)")
                }
            }
        }
    }

    /// Whether a write could pass from `from` through `middle` to `to`: the three nodes were well and knew each other,
    /// and no cut came between them.
    private func isWay(_ from: Int, _ middle: Int, _ to: Int, _ peers: [Set<Int>], since: EngineInstant) -> Bool {
        [from, middle, to].allSatisfy { isWell($0, since: since) }
            && [(from, middle), (middle, to)].allSatisfy { one, other in
                one == other
                    || (network.hasConnected(one, other, since: since) && peers[one].contains(other)
                        && peers[other].contains(one) && peerIndices(one).contains(other)
                        && peerIndices(other).contains(one))
            }
    }

    private func peerIndices(_ index: Int) -> Set<Int> {
        Set(nodes[index].process?.core.replication.peers.compactMap { SimulatedNode.index($0.address) } ?? [])
    }

    private func isWell(_ index: Int, since: EngineInstant) -> Bool {
        let node = nodes[index]
        return node.hasBeenWell(since: since) && !node.isCopy && !node.disk.isFull && node.disk.slowUntil <= since
            && node.disk.wellSince <= since && node.process?.openSince.map { $0 <= since } == true
    }
}
