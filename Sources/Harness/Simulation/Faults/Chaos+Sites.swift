internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Sites that are seldom there, and spare cards with old images.
extension Chaos {
    /// A node with data and without a link serves after this time.
    private static let lonelyStart: Duration = .milliseconds(1_500)

    /// See `Faults.turns`.
    func takeTurns(_ world: World) {
        guard world.now >= world.closingEnd, world.nodes.count > 2 else { return }
        let office: Int = world.hasSeparateSites ? world.reference.index : world.pick(0..<world.nodes.count)
        let shops: [Int] = world.nodes.indices.filter { $0 != office }.shuffled(using: &world.generator)
        let (visit, pause): (Duration, Duration) = (.seconds(2), Self.longestLeave)
        var time: Duration = pause
        for shop in shops { world.perform(in: .zero) { close(shop, in: $0) } }
        for shop in repeatElement(shops, count: 8).joined() where world.now + time < end && time < .seconds(30) {
            world.perform(in: time) { $0.start(shop) }
            world.perform(in: time + visit) { close(shop, in: $0) }
            if world.chance(0.1) { world.perform(in: time + visit) { $0.crash(office, .powerCut, downTime: .zero) } }
            time += visit + .milliseconds(300)
        }
        world.closingEnd = world.now + time + pause
        for shop in shops { world.perform(in: time + pause) { $0.start(shop) } }
    }

    private func close(_ shop: Int, in world: World) {
        guard !world.isMended else { return }
        world.leave(shop)
        world.perform(in: Self.longestLeave, whileRunning: shop) { $0.kill(shop) }
    }

    /// See `Faults.oldImages`. The cluster deletes what the original has created since, or just before the image.
    func bootOldImage(_ world: World) {
        let node: SimulatedNode = world.nodes[world.pick(0..<world.nodes.count)]
        guard !node.isCopy, node.replica.cluster.isFounded, world.hasSeed(besides: [node.index]) else { return }
        // An image is worth its time only if a round can end meanwhile.
        guard world.now >= world.imageEnd else { return }
        world.imageEnd = world.now + .seconds(14)
        let (id, isInOutage): (NodeID, Bool) = (node.nodeID, world.chance(0.4))
        let outage: Duration = isInOutage ? Self.lonelyStart + .milliseconds(500) : .zero
        if isInOutage {
            cut([node.index], for: outage + .milliseconds(500), in: world)
            world.kill(node.index)
            world.start(node.index)
        }
        let keys: [String] = names(2, on: node, in: world)
        world.perform(in: outage) { $0.write(.create(text: "early"), key: keys[0], on: node.index) }
        world.perform(in: outage + .milliseconds(200)) { world in
            guard node.nodeID == id, !node.isCopy, !node.disk.isDamaged else { return }
            let (image, takenAt): (any NodeDatabase, Int64) = (world.copyDisk(of: node), world.trueMilliseconds)
            let age: Duration = world.generator.duration(in: .seconds(10) ... .seconds(16))
            world.perform(in: age - .seconds(5)) { $0.write(.create(text: "late"), key: keys[1], on: node.index) }
            for key in keys { world.perform(in: age - .seconds(4.8)) { $0.write(.delete, key: key, on: node.index) } }
            world.perform(in: age) { world in
                guard node.nodeID == id, !node.isCopy, !world.isMended else { return }
                world.discardDatabase(of: node.index, for: image)
                sellAlone(on: node, lastTime: takenAt, in: world)
            }
        }
    }

    /// One or two starts without a link, each with a create.
    private func sellAlone(on node: SimulatedNode, lastTime: Int64, in world: World) {
        let keys: [String] = names(world.pick(1..<3), on: node, in: world)
        let (shift, image): (Duration, any NodeDatabase) = (Self.lonelyStart + .seconds(1), node.replica)
        cut([node.index], for: shift * keys.count, in: world)
        for (turn, key) in keys.enumerated() {
            world.perform(in: shift * turn) { world in
                guard node.replica === image, !world.isMended else { return }
                world.end(node.index, .powerCut)
                if world.astray.contains(node.index) { node.clock.bootMilliseconds = world.chance(0.5) ? 0 : lastTime }
                world.start(node.index)
            }
            world.perform(in: shift * (turn + 1) - .milliseconds(500)) { world in
                guard node.replica === image, !world.isMended else { return }
                world.write(.create(text: "sale"), key: key, on: node.index)
                world.perform(in: .milliseconds(200)) { world in
                    guard node.replica === image, !world.isMended, let row = image.rows[ByteString(key)] else { return }
                    node.lonelyCreates.insert(Graveyard.Create(key: row.key.text, stamp: row.header.presenceStamp))
                }
            }
        }
        guard world.astray.contains(node.index) else { return }
        setRight(node, after: shift * keys.count + world.generator.duration(in: .zero ... .seconds(8)), in: world)
    }

    /// Keys that no other client uses.
    private func names(_ count: Int, on node: SimulatedNode, in world: World) -> [String] {
        (0..<count).map { _ in
            let (isRecord, number): (Bool, UInt64) = (world.chance(faults.records), world.sessions.nextRequest())
            let site: String? = node.viewedSite == nil ? nil : world.site(numbered: Int(number), on: node.index)
            return isRecord || site != nil ? SiteKeys.key("card-\(number)", at: site) : "card-\(number)"
        }
    }
}
