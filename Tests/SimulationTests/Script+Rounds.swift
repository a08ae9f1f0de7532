import ACSReplicatedData
@testable import ACSSimulation
import Transport

extension Script {
    static let rounds: [Script] = [
        Script(.turns, nodes: 3, "a tombstone goes within three rounds of visits") { world in
            world.collectsInTurns(restartsOffice: false)
        },
        Script(.savedVisits, nodes: 3, "it also does if the office restarts between any two visits") { world in
            world.collectsInTurns(restartsOffice: true)
        },
        Script(.resurrectionFilter, nodes: 3, "an evicted node brings no row back whose delete is collected") { world in
            world.found(0..<3)
            world.kill(2)
            world.evict(world.nodes[2].nodeID, on: 0)
            world.write(.delete, key: "todo", on: 0)
            world.require("a collected delete") { $0.nodes.prefix(2).allSatisfy { $0.replica.rows["todo"] == nil } }
            world.start(2)
            world.run(seconds: 10)
            return world.nodes.allSatisfy { $0.replica.rows["todo"] == nil }
        },
        Script(.sweepProof, nodes: 3, "a renewal behind a cut wins while another node is evicted") { world in
            world.leaseRecord()
            world.kill(1)
            world.evict(world.nodes[1].nodeID, on: 0)
            world.run(seconds: 0.5)
            world.cut([2])
            world.write(
                .update(text: "y", completed: nil), keys: ["things/lease"], on: 2, timeToLive: .milliseconds(600_000))
            world.run(seconds: 40)
            world.mend([2])
            world.run(seconds: 20)
            return world.nodes[0].replica.visible("things/lease") != nil
        },
        Script(.offlineCreates, nodes: 2, "an old image that boots in 1970 keeps its sale") { world in
            world.keepsSalesOfImage(startCount: 1)
        },
        Script(.offlineStarts, nodes: 2, "it also keeps those of its earlier starts") { world in
            world.keepsSalesOfImage(startCount: 3)
        },
        Script(.offlineCreates, nodes: 2, "it keeps those that it makes while its link returns") { world in
            world.keepsSalesOfImage(startCount: 1, laterCount: 2_000)
        },
        Script(.offlineCreates, nodes: 2, "it delivers them beside a record that was deleted since") { world in
            world.keepsSalesOfImage(startCount: 1, deletesTodo: true)
        },
        Script(.offlineCreates, nodes: 3, "it keeps those that it makes beside a new node") { world in
            world.keepsSalesOfImage(startCount: 1, meetsNewNode: true)
        },
        Script(.offlineEntries, nodes: 2, "its increments count after twelve starts of its original") { world in
            world.keepsIncrementsOfImage()
        },
        Script(.offlineEntries, nodes: 2, "its element stays after a compaction of the original's") { world in
            world.keepsElementOfImage()
        },
    ]
}

extension World {
    /// A shop runs for a while, and stops.
    func visit(_ shop: Int, seconds: Double = 4) {
        start(shop)
        run(seconds: seconds)
        leave(shop)
        require("a stopped shop") { $0.nodes[shop].process == nil }
    }

    fileprivate func collectsInTurns(restartsOffice: Bool) -> Bool {
        found(0..<3)
        write(.create(text: "x"), key: "things/sale", on: 0)
        run(seconds: 1)
        for shop in 1...2 { leave(shop) }
        run(seconds: 2)
        write(.delete, key: "things/sale", on: 0)
        run(seconds: 3)
        for shop in [1, 2, 1, 2, 1, 2] {
            if restartsOffice { crash(0, .powerCut, downTime: .zero) }
            run(seconds: 4)
            visit(shop)
        }
        return nodes.allSatisfy { $0.replica.rows["things/sale"] == nil }
    }

    /// `laterCount`: the sales from the return of the link on, one in each millisecond.
    fileprivate func keepsSalesOfImage(
        startCount: Int, laterCount: Int = 0, deletesTodo: Bool = false, meetsNewNode: Bool = false
    ) -> Bool {
        removedSeeds = [2]
        found(0..<2)
        let image = copyDisk(of: nodes[1])
        run(seconds: 60)
        for kind in [WriteKind.create(text: "x"), .delete] {
            write(kind, key: "things/receipt", on: 1)
            run(seconds: 1)
        }
        if deletesTodo { write(.delete, key: "todo", on: 0) }
        run(seconds: 1)
        require("collected deletes") { $0.nodes.allSatisfy { $0.replica.gc.tombstoneCount == 0 } }
        cut([1])
        discardDatabase(of: 1, for: image)
        for number in 1...startCount {
            end(1, .powerCut)
            nodes[1].clock.bootMilliseconds = 0
            start(1)
            require("the sale") { $0.write(.create(text: "x"), key: "things/sale-\(number)", on: 1) }
            run(seconds: 1)
        }
        var count = startCount
        func sell(thenRun seconds: Double) {
            if write(.create(text: "x"), key: "things/sale-\(count + 1)", on: 1) { count += 1 }
            run(seconds: seconds)
        }
        if meetsNewNode {
            mend([1])
            cut([0])
            nodes[2].clock.bootMilliseconds = 0
            start(2)
            run(seconds: 20)
            sell(thenRun: 1)
            mend([0])
        }
        mend([1])
        for _ in 0..<laterCount { sell(thenRun: 0.001) }
        require("equal replicas") { $0.isWhole && $0.areEqual }
        return (1...count).allSatisfy { nodes[0].replica.visible(ByteString("things/sale-\($0)")) != nil }
            && (meetsNewNode || stats.rescued == (deletesTodo ? 1 : 0))
    }

    fileprivate func keepsIncrementsOfImage() -> Bool {
        let image = imageWithRecord()
        for _ in 0..<12 {
            kill(1)
            start(1)
            require("the sale") { $0.write(.update(text: "y", completed: nil), key: "things/one", on: 1) }
            run(seconds: 1)
        }
        require("a sum") { $0.record(on: 0)?.entries.contains(where: \.dropsEntries) == true }
        sellOffline(with: image) { $0.write(.update(text: "z", completed: nil), key: "things/one", on: 1) }
        return counts(increments: 15, of: "things/one")
    }

    fileprivate func keepsElementOfImage() -> Bool {
        let image = imageWithRecord()
        for number in 0..<RecordLimits.standard.crowdedCount { edit("\(number)", isAdded: false, on: 1) }
        require("a cut") { $0.record(on: 0)?.entries.contains(where: \.isCut) == true }
        var names = ["first", "second"]
        sellOffline(with: image) { world in
            guard world.isServing(1) else { return false }
            world.edit(names.removeFirst(), isAdded: true, on: 1)
            return true
        }
        return record(on: 0)?[Things.tags] == StringSet(["first", "second"]).value
    }

    private func imageWithRecord() -> any NodeDatabase {
        found(0..<2)
        write(.create(text: "x"), key: "things/one", on: 0)
        run(seconds: 1)
        defer { run(seconds: 60) }
        return copyDisk(of: nodes[1])
    }

    /// The image boots twice in 1970 without a link, and writes each time. Then it meets the cluster.
    private func sellOffline(with image: any NodeDatabase, _ sell: (World) -> Bool) {
        cut([1])
        discardDatabase(of: 1, for: image)
        for _ in 0..<2 {
            end(1, .powerCut)
            nodes[1].clock.bootMilliseconds = 0
            start(1)
            require("an open node") { $0.isServing(1) }
            require("the sale", sell)
            run(seconds: 1)
        }
        mend([1])
        require("equal replicas") { $0.isWhole && $0.areEqual }
    }
}
