import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let halfOpenLinks: [Script] = TransportKind.allCases.flatMap { kind -> [Script] in
        [
            Script(.confirmingWalks, nodes: 3, transport: kind, "\(kind) confirms with one open TCP port") { world in
                world.found(0..<3)
                world.openOnlyTCP()
                // First before the silence is noticed, and then after it.
                return (0..<3).allSatisfy { writer in
                    defer { world.run(seconds: 10) }
                    return world.end(of: .token(world.token(afterWriteOn: writer)), on: (writer + 1) % 3)?.cause == .met
                        && world.writeToAll(on: writer) == Wait.End(.met, replicaCount: 3)
                        && world.haveAll("written-\(world.writeCount)")
                }
            },
            Script(.confirmingWalks, nodes: 3, transport: kind, "\(kind) counts no full disk behind a firewall") {
                world in
                world.found(0..<3)
                world.openOnlyTCP()
                world.nodes[2].fillDisk(true)
                return world.writeToAll(on: 0) == Wait.End(.timedOut, replicaCount: 2)
            },
            Script(.knownCluster, nodes: 5, transport: kind, "\(kind) tells a shop of shops that it never meets") {
                world in
                world.removedSeeds = [1, 2, 3, 4]
                world.found(0..<2)
                for from in 1..<5 { for to in 1..<5 where from != to { world.network.cut(from, to) } }
                for shop in 2..<5 { world.start(shop) }
                world.run(seconds: 30)
                guard world.stalls(of: 1).contains(.majority) else { return false }
                for shop in 2..<5 { world.leave(shop) }
                world.run(seconds: 5)
                let wait = Wait.replicas([.majority], upTo: world.token(afterWriteOn: 1).heads[0].head)
                return world.end(of: wait, on: 1) == Wait.End(.timedOut, replicaCount: 2)
            },
        ]
    }
}

extension World {
    fileprivate func openOnlyTCP() {
        for from in nodes.indices {
            for to in nodes.indices where from != to { network.cut(from, to, isHalf: true) }
        }
    }

    fileprivate func writeToAll(on index: Int) -> Wait.End? {
        end(of: .replicas([.all], upTo: token(afterWriteOn: index).heads[0].head), on: index)
    }
}
