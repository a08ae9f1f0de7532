import ACSTestSupport
import Foundation
import Testing

/// The commands of the `serf` program, against agents and against a node. Each scene runs in clear and encrypted.
@Suite("Serf's commands", .serialized, .timeLimit(.minutes(5)))
struct SerfToolTests {
    @Test("nodes answer an agent's reachability, rtt, queries and name conflicts, and log its events")
    func throughAgent() async throws {
        try await MixedCluster.inBothModes { key in
            let cluster = try MixedCluster(nodes: 2, agents: 1, key: key)
            let (nodes, agent) = (cluster.nodes, cluster.agents[0])
            try nodes.configure(0, replacing: "cluster:", with: "log_level: debug\ncluster:")
            try await cluster.start()
            #expect(try await agent.tool.run("reachability").contains("Successfully contacted all live nodes"))
            try await cluster.eventually("rtt answers") { try await agent.tool.run("rtt node-1").contains("Estimated") }
            let seconds = try #require(try await nodes[0].info().members.first { $0.name == agent.name }?.rtt)
            #expect(seconds > 0 && seconds < 0.5)
            #expect(try await nodes[0].scrape()[#"acs_membership_rtt_seconds{peer="agent-1"}"#] ?? 0 > 0)

            try await agent.tool.run("event deploy abc")
            let acks = try await agent.tool.run("query -timeout=1s -relay-factor=1 -node=node-1 load")
            #expect(acks.contains("Ack from 'node-1'") && !acks.contains("node-2"))
            try await cluster.eventually("node-1 logs both") {
                try nodes.process(0).hasLogged("debug", "Serf event", "deploy")
                    && nodes.process(0).hasLogged("debug", "Serf query", "load")
            }
            cluster.checkLogs()

            let rival = try AgentProcess(agent.name, key: key, in: nodes.directory)
            try await rival.start(joining: agent.address)
            try await cluster.eventually("the agent keeps its name") {
                agent.lines.contains { $0.contains("majority in name conflict resolution [2 / 2]") }
            }
            rival.process?.crash()
        }
    }

    @Test("serf keys lists and rotates the keys of nodes too, and the ring outlives a restart")
    func keys() async throws {
        let (old, new) = (MixedCluster.key, Data(101...132).base64EncodedString())
        let cluster = try MixedCluster(key: old)
        let (nodes, serf) = (cluster.nodes, cluster.agents[0].tool)
        try await cluster.start()
        #expect(try await serf.run("keys -list").contains("\(old)  [5/5]"))
        try await serf.run("keys -install=\(new)")
        let refusal = try nodes.directory.command("keys use 252f7ea6 \(nodes[0].client.urlOption)", status: 1)
        #expect(refusal.contains("agent-1 is a Serf agent"))
        try await serf.run("keys -use=\(new)")
        try await serf.run("keys -remove=\(old)")
        try await cluster.stop("node-2")
        try await cluster.restart("node-2")
        let listed = try await serf.run("keys -list")
        #expect(listed.contains("\(new)  [5/5]") && !listed.contains(old))
        try await nodes[1].create("todo", "x")
        try await nodes.converged(count: 1)
        cluster.checkLogs()
        #expect(try await serf.run("keys -remove=\(new)", status: 1).contains("this node still encrypts with the key"))
        #expect(try await serf.run("keys -install=\(old)", status: 1).contains("this node has removed this key"))
        #expect(!nodes.output.contains(new))
    }

    @Test("a node that accepts clear messages refuses serf keys")
    func clearKeys() async throws {
        let cluster = try MixedCluster(nodes: 1, agents: 1, key: "")
        try cluster.nodes.configure(
            0, replacing: "encrypt_key: null", with: "encrypt_keys: [clear, \(MixedCluster.key)]")
        try await cluster.start()
        let listed = try await cluster.agents[0].tool.run("keys -list", status: 1)
        #expect(listed.contains("this node accepts clear messages"))
    }

    @Test("members, info, rtt, reachability, monitor, force-leave and leave work against a node, with its token only")
    func throughNode() async throws {
        try await MixedCluster.inBothModes { key in
            let cluster = try MixedCluster(nodes: 2, key: key)
            let serf = try cluster.serveRPC(on: 0)
            try await cluster.start()
            for token in [nil, "wrong"] {
                try await SerfTool(address: serf.address, directory: serf.directory, token: token).run(
                    "members", status: 1)
            }
            let monitor = try serf.start("monitor -log-level=debug")
            #expect(try await serf.members().keys.sorted() == cluster.names.sorted())
            #expect(try await serf.members("-tag=role=w.b -status=alive").keys.sorted() == ["agent-1", "agent-2"])
            #expect(try await serf.run("info").contains("name = node-1"))
            #expect(try await serf.run("reachability").contains("Successfully contacted all live nodes"))
            try await cluster.eventually("rtt answers") {
                try await serf.run("rtt agent-1 node-2").contains("Estimated")
            }
            try await cluster.agents[0].tool.run("event deploy")

            try cluster.kill("agent-2")
            try await cluster.allSee("agent-2", as: "failed")
            try await monitor.eventually("the monitor shows both") {
                monitor.hasLogged("Serf event", "deploy") && monitor.hasLogged("member-failed")
            }
            try await serf.run("force-leave agent-2")
            try await cluster.allSee("agent-2", as: "left")
            try await serf.run("force-leave -prune agent-2")
            try await cluster.allSee("agent-2", as: nil)
            try await serf.run("leave")
            #expect(try await cluster.process("node-1").status() == 0)
            try await cluster.allSee("node-1", as: "left")
            cluster.checkLogs()
        }
    }
}
