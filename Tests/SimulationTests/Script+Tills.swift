import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

/// The office is node 0, and the others are tills without batteries.
extension Script {
    static let tills: [Script] = [
        sharedCart("two tills in 1970", in1970: [1, 2]),
        sharedCart("two tills that resume", in1970: [], transport: .zmq),
        sharedCart("a till that resumes and a later one in 1970", in1970: [2]),
        sharedCart("two tills that resume with the profile wan", in1970: [], profile: .wan),
    ]

    /// The tills were switched off further apart than a cart lives. The next evening, the other one is the last.
    private static func sharedCart(
        _ tills: String, in1970: Set<Int>, transport: TransportKind = .udp, profile: NetworkProfile? = nil
    ) -> Script {
        Script(.laterTime, nodes: 3, transport: transport, "\(tills) count each item of a shared cart") { world in
            for node in world.nodes {
                node.profile = profile
                world.start(node.index)
            }
            // A founding with the profile wan takes long.
            world.run(seconds: 40)
            world.found(0..<3)
            return [(1, 2), (2, 1)].allSatisfy { first, last in
                world.switchOff(first, bootsIn1970: in1970.contains(first))
                world.run(seconds: 60)
                for index in [0, last] { world.switchOff(index, bootsIn1970: in1970.contains(index)) }
                world.run(seconds: 60)
                world.open([1, 2])
                let cart = "things/cart-\(first)"
                let items = (0..<6).count { world.addItem(to: cart, on: [first, last][$0 % 2]) }
                let sum = world.tallies.entries[ByteString(cart)]?.keys.reduce(0, +)
                return items == 6 && [1, 2].allSatisfy { world.count(of: cart, on: $0) == sum }
            }
        }
    }
}

extension World {
    /// Stops a node. Its clock stands still until the next boot, or falls back to 1970.
    fileprivate func switchOff(_ index: Int, bootsIn1970: Bool) {
        guard nodes[index].process != nil else { return }
        leave(index)
        require("a stop") { $0.nodes[index].process == nil }
        nodes[index].clock.bootMilliseconds = bootsIn1970 ? 0 : nodes[index].clock.milliseconds(at: now)
    }

    fileprivate func open(_ indices: [Int]) {
        for index in indices { start(index) }
        require("nodes that hear each other") { world in
            indices.allSatisfy { index in
                let others = indices.filter { $0 != index }.map { world.nodes[$0].nodeID }
                return world.isServing(index)
                    && others.allSatisfy { world.nodes[index].process?.core.replication.isHeard($0) == true }
            }
        }
        run(seconds: 2)
    }

    /// As `PATCH ?create=true` with an increment and a life of 30 s. Returns whether the client was told of a success.
    fileprivate func addItem(to cart: String, on index: Int) -> Bool {
        let request = sessions.nextRequest()
        var isWritten = false
        sessions.answers[request] = { if case .written = $1 { isWritten = true } }
        let kind: WriteKind =
            count(of: cart, on: index) == nil ? .create(text: "x") : .update(text: "x", completed: nil)
        write(kind, keys: [cart], on: index, timeToLive: .milliseconds(30_000), request: request)
        run(seconds: 2)
        return isWritten
    }

    /// What a client reads.
    fileprivate func count(of cart: String, on index: Int) -> Int64? {
        let record = nodes[index].replica.rows[ByteString(cart)]?.record
        return record?.isAlive(at: reading(nodes[index]).milliseconds) == true ? record?[Things.count].count : nil
    }
}
