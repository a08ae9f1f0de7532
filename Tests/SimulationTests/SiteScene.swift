import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

/// How a hub loses what it has done lately.
enum HubLoss: CaseIterable {
    case newDisk
    /// It gets a backup, and with it a new id.
    case restored
    /// Its machine goes back to a snapshot, with the old id.
    case reverted
}

/// Steps of scenes with separate sites. Node 0 is the hub, 1 is the till of north, and 2 that of south. All three are seeds.
extension World {
    /// Starts the first three nodes and those with `others`. Each till gets the records `kept` and `deleted`.
    func foundSites(_ others: [String] = [], startCount: Int? = nil) {
        separate(into: ["north", "south"] + others)
        let running = 0..<(startCount ?? nodes.count)
        found(running)
        require("a star") { _ in running.allSatisfy { isSynced($0) && roster(of: $0).count == running.count } }
        for index in 1...2 {
            for id in ["deleted", "kept"] { play(.create(text: "x"), key(id, of: index), on: index) }
        }
    }

    /// The key of a record at this node's site.
    func key(_ id: String, of index: Int) -> ByteString { ByteString(SiteKeys.key(id, at: nodes[index].place?.site)) }

    func has(_ key: ByteString, on index: Int) -> Bool { nodes[index].replica.visible(key) != nil }

    func roster(of index: Int) -> [String] { nodes[index].replica.gc.state.roster.replicas.map(\.name).sorted() }

    /// Deletes a record, and waits until no running node has its tombstone.
    func deleteAndCollect(_ key: ByteString, on index: Int) {
        play(.delete, key, on: index)
        require("the collection of \(key)") { world in
            world.nodes.allSatisfy { $0.process == nil || $0.replica.rows[key] == nil }
        }
    }

    /// The database that the hub will get after the loss; `nil` for an empty one.
    func spareDatabase(for loss: HubLoss) -> (any NodeDatabase)? {
        switch loss {
        case .newDisk: nil
        case .restored: nodes[0].replica.restored(as: NodeID(generator.next() | 1), seed: 1)
        case .reverted: copyDisk(of: nodes[0])
        }
    }

    /// South deletes a record for good, and is switched off. The hub then loses its disk, and meets north.
    func loseHubWithoutSouth(_ loss: HubLoss) {
        let spare = spareDatabase(for: loss)
        play(.create(text: "x"), key("late", of: 2), on: 2)
        for index in 1...2 { deleteAndCollect(key("deleted", of: index), on: index) }
        kill(2)
        replaceHub(by: spare)
    }

    /// The hub starts on this database, and takes the watermark from north.
    func replaceHub(by spare: (any NodeDatabase)?) {
        discardDatabase(of: 0, for: spare)
        start(0)
        require("the watermark of north") { world in
            world.isServing(0)
                && world.nodes[0].replica.gc.state.watermark.includes(world.nodes[1].replica.gc.state.watermark)
        }
    }

    /// Starts all nodes. Returns whether they become equal and synced without the operator, and the checkers are content.
    func reunites() -> Bool {
        network.mendAll(at: now)
        for node in present { start(node.index) }
        require("equal replicas") { $0.isWhole && $0.areEqual && $0.areSynced && $0.isQuiet }
        checkData()
        checkDisks()
        return violations.isEmpty
    }

    /// Whether each node with south's records has those that `loseHubWithoutSouth` has left, and no other.
    var isSouthRight: Bool {
        present.filter { $0.holds(key("kept", of: 2)) }.allSatisfy { node in
            ["deleted", "kept", "late"].map { has(key($0, of: 2), on: node.index) } == [false, true, true]
        }
    }

    /// South is evicted, and misses a round before the hub's loss and one after it. It has the only copy of `late`.
    func loseHubAfterEvictingSouth(_ loss: HubLoss) {
        let spare = spareDatabase(for: loss)
        play(.create(text: "x"), key("late", of: 2), on: 2)
        deleteAndCollect(key("deleted", of: 2), on: 2)
        kill(2)
        evict(nodes[2].nodeID, on: 0)
        deleteAndCollect(key("deleted", of: 1), on: 1)
        replaceHub(by: spare)
        deleteAndCollect("todo", on: 1)
    }

    /// A token for a new record of this node's site.
    func token(afterCreating id: String, on index: Int) -> SyncToken {
        play(.create(text: "x"), key(id, of: index), on: index)
        var token = SyncToken()
        if let head = nodes[index].process?.core.replication.ownHead { token.add(head, at: now) }
        return token
    }
}
