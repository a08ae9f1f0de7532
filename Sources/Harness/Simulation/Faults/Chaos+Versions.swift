internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Nodes of older releases: clusters that begin with them, upgrades, and old nodes that return.
extension Chaos {
    private static let restart: ClosedRange<Duration> = .zero...(.seconds(2))
    private static let olderVersions: ClosedRange<UInt8> =
        WireVersion.lives...WireVersion.lives

    /// Most nodes get an older release before their first start.
    func beginOld(_ world: World) {
        for node in world.nodes where world.chance(0.8) { node.versions = Self.olderVersions }
    }

    /// One old node is stopped or killed, and starts with the present release.
    func upgrade(_ world: World) {
        let running = world.oldNodes.filter { $0.process != nil }
        guard let node = running.randomElement(using: &world.generator) else { return }
        upgrade(node, in: world)
    }

    func bringOldNodeBack(_ world: World) {
        let node = world.nodes[world.pick(0..<world.nodes.count)]
        guard node.process != nil, !node.isCopy, world.hasSeed(besides: [node.index]) else { return }
        guard node.isOld else { return setUpFromOldImage(node, in: world) }
        if world.chance(0.5) { missUpgrade(node, in: world) } else { upgradeAndRollBack(node, in: world) }
    }

    private func upgrade(_ node: SimulatedNode, in world: World) {
        let epoch = node.epoch
        if world.chance(0.7) { world.leave(node.index) } else { world.kill(node.index) }
        func startWhenStopped(_ world: World) {
            if node.epoch == epoch {
                // A paused process has not begun to leave.
                world.leave(node.index)
                return world.perform(in: .milliseconds(100), startWhenStopped)
            }
            if node.process == nil, !node.isDeparting {
                world.restart(node.index, speaking: WireVersion.supported)
            }
        }
        world.perform(in: world.generator.duration(in: Self.restart), startWhenStopped)
    }

    /// The node is down while all others are upgraded. The operator may evict it, so that the others collect.
    private func missUpgrade(_ node: SimulatedNode, in world: World) {
        world.crash(node.index, downTime: world.generator.duration(in: faults.downTime) + .seconds(8))
        for other in world.oldNodes where other.process != nil { upgrade(other, in: world) }
        guard world.chance(0.7) else { return }
        let id = node.nodeID
        world.perform(in: .seconds(5)) { $0.evict(id, on: $0.pick(0..<$0.nodes.count)) }
    }

    /// An old executable cannot open a newer file, so the operator puts back the file from before the upgrade.
    private func upgradeAndRollBack(_ node: SimulatedNode, in world: World) {
        guard !node.disk.isDamaged else { return }
        let (id, versions, file) = (node.nodeID, node.versions, world.copyDisk(of: node))
        upgrade(node, in: world)
        world.perform(in: world.generator.duration(in: faults.downTime) + .seconds(4)) { world in
            guard node.nodeID == id, !node.isCopy else { return }
            world.discardDatabase(of: node.index, for: file)
            world.restart(node.index, speaking: versions)
        }
    }

    private func setUpFromOldImage(_ node: SimulatedNode, in world: World) {
        world.discardDatabase(of: node.index, for: nil)
        world.restart(node.index, speaking: Self.olderVersions)
    }
}

extension SimulatedNode {
    /// Whether the executable lacks the latest version.
    var isOld: Bool { versions.upperBound < WireVersion.supported.upperBound }

    /// Whether the executable can carry the records of this database.
    func carries(_ database: any NodeDatabase) -> Bool { database.recordVersion <= versions.upperBound }
}

extension World {
    var oldNodes: [SimulatedNode] { present.filter(\.isOld) }

    /// Kills the process, if there is one, and starts an executable with these versions on the same database.
    func restart(_ index: Int, speaking versions: ClosedRange<UInt8>) {
        kill(index)
        if nodes[index].isOld { nodes[index].upgradedAt = now }
        nodes[index].versions = versions
        say("\(nodes[index].name) speaks versions \(VersionChoice.tag(of: versions)) from now on")
        start(index)
    }

    func upgradeAll() { for node in oldNodes { restart(node.index, speaking: WireVersion.supported) } }

    /// After the faults: a mixed cluster has to become equal as it is, unless a node cannot carry the records. The other
    /// nodes then tell the operator to upgrade it.
    func upgradeIfExcluded() {
        if present.contains(where: { node in present.contains { !node.carries($0.replica) } }) { upgradeAll() }
    }

    /// Other faults move databases between machines. An executable refuses the file of a newer release, and the
    /// operator installs that release.
    func upgradeIfFileIsNewer(_ node: SimulatedNode) {
        guard !node.carries(node.replica) else { return }
        say("\(node.name) needs the present release for its database")
        (node.versions, node.upgradedAt) = (WireVersion.supported, now)
    }
}
