import ACSTestSupport
import Foundation
import Testing

/// Membership with real agents. Each scene runs in clear and encrypted.
@Suite("Serf agents as members", .serialized)
struct SerfMemberTests {
    /// The length of `restarts`. docs/internals/clusters.md has the command for a long run.
    private static let seconds = ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_SERF_SECONDS"].flatMap(Int.init)

    @Test("members of both kinds join, leave, fail and return, and all others see it; the nodes replicate")
    func life() async throws {
        try await MixedCluster.inBothModes { key in
            let cluster = try MixedCluster(key: key)
            let (nodes, serf) = (cluster.nodes, cluster.agents[0].tool)
            try await cluster.start()
            let listed = try #require(try await serf.members()["node-1"])
            #expect(listed.addr == nodes.members[0].address && listed.protocol == ["min": 2, "max": 5, "version": 5])
            #expect(listed.tags["role"] == "todo" && listed.tags["transport"] == "udp" && listed.tags["version"] != nil)
            #expect(listed.tags["http"] == "http://127.0.0.1:\(nodes.members[0].httpPort)")
            for index in 0..<3 { try await nodes[index].create("todo \(index)", "x") }
            try await nodes.converged(count: 3)

            try await cluster.stop("node-2")
            let other = "127.0.0.1:\(try FreePorts.take(1)[0])"
            try nodes.configure(1, replacing: nodes.members[1].address, with: other)
            try await cluster.restart("node-2")
            #expect(try await serf.members()["node-2"]?.addr == other)
            try await cluster.stop("agent-2")
            // Only the other agent remembers the farewell now.
            for name in ["node-1", "node-2", "node-3"] {
                try await cluster.stop(name)
                try await cluster.restart(name)
            }
            try await cluster.restart("agent-2")

            for name in ["node-3", "agent-2"] { try cluster.kill(name) }
            for name in ["node-3", "agent-2"] { try await cluster.allSee(name, as: "failed") }
            try await nodes[0].create("meanwhile", "x")
            for name in ["node-3", "agent-2"] { try await cluster.restart(name) }
            try await nodes.converged(count: 4)

            for name in ["node-2", "node-3"] { try cluster.kill(name) }
            for name in ["node-2", "node-3"] { try await cluster.allSee(name, as: "failed") }
            // An agent gossips an order to four random members, failed ones included, so it may miss the only node.
            try await cluster.eventually("node-1 hears of the order") {
                try await serf.run("force-leave node-3")
                return try await nodes[0].info().status(of: "node-3") == "left"
            }
            try await cluster.allSee("node-3", as: "left")
            try nodes.directory.command("evict node-2 \(nodes[0].client.urlOption)")
            try await cluster.eventually("node-2 has left") { try await serf.members()["node-2"]?.status == "left" }
            try await cluster.restart("node-3")
            try await cluster.stop("node-3")
            cluster.checkLogs()
        }
    }

    @Test(
        "an agent reaches a node over TCP alone, and through another node; the nodes reach the agent likewise",
        .needsNamespaces)
    func probes() async throws {
        // One network at a time, since two may get the same addresses.
        for key in ["", MixedCluster.key] {
            // An agent draws its helpers at random, three times for each member. It would miss a single possible helper
            // in (2/3)^9 = 2.6 % of its probes, and misses both of two in (1/2)^12 = 0.02 %.
            let network = try TestNetwork(4)
            let cluster = try MixedCluster(nodes: 3, agents: 1, key: key, network: network)
            let agent = cluster.agents[0]
            // Such an agent announces its IPv4 address in 16 bytes.
            agent.bind = agent.address.replacingOccurrences(of: network.hosts[3], with: "0.0.0.0")
            try await cluster.start()
            try await cluster.nodes.founded(0..<3)

            try network.loseDatagrams(of: 3)
            try await cluster.eventually("the agent falls back on TCP") {
                agent.lines.count { $0.contains("Was able to connect to node-") } >= 2
            }
            try network.heal()
            let relays = "acs_membership_relays_total"
            let before = try #require(try await cluster.nodes[1].scrape()[relays])
            try network.cut([0, 3])
            // The node asks every 1.5 s, so the agent has had its turn too.
            try await cluster.eventually("node-2 relays") {
                try await cluster.nodes[1].scrape()[relays] ?? 0 >= before + 7
            }
            try network.heal()
            #expect(!agent.lines.contains { $0.contains("Suspect") || $0.contains("Refuting") }, "\(cluster.output)")
            cluster.checkLogs()
        }
    }

    @Test("random members restart under writes; no other member fails, and no agent logs an error")
    func restarts() async throws {
        try await MixedCluster.inBothModes { key in
            let cluster = try MixedCluster(key: key)
            try await cluster.start()
            let end = ContinuousClock.now + .seconds(Self.seconds ?? 5)
            var count = 0
            while ContinuousClock.now < end {
                let name = try #require(cluster.names.randomElement())
                if Bool.random() {
                    try await cluster.stop(name)
                } else {
                    try cluster.kill(name)
                    try await cluster.allSee(name, as: "failed")
                }
                count += 1
                try await cluster.nodes[cluster.nodes.running[0]].create("todo \(count)", "x")
                try await cluster.restart(name)
                for name in cluster.names { try await cluster.allSee(name, as: "alive") }
                try await cluster.nodes.converged(count: count)
            }
            cluster.checkLogs()
            let errors = cluster.agents.flatMap { $0.complaints(killed: []) }
            print("\(count) restarts, \(key.isEmpty ? "clear" : "encrypted"); errors of agents: \(errors)")
        }
    }
}
