import Foundation
import Testing

/// Nodes of this program and real Serf agents in one cluster. The first agent is the only seed of the nodes.
final class MixedCluster: Logged {
    static let key = Data(1...32).base64EncodedString()

    let nodes: TestCluster
    let agents: [AgentProcess]
    /// How often each member was killed.
    private var kills: [String: Int] = [:]

    /// `network` has hosts for the nodes, then for the agents.
    init(nodes count: Int = 3, agents agentCount: Int = 2, key: String, network: TestNetwork? = nil) throws {
        let nodes = try TestCluster(
            count, transport: "udp", seeds: { _ in [] }, keys: { _ in key }, joinTimeout: 1, network: network)
        self.nodes = nodes
        agents = try (0..<agentCount).map { index in
            let agent = try AgentProcess(
                "agent-\(index + 1)", host: network?.hosts[count + index] ?? "127.0.0.1", key: key, in: nodes.directory)
            agent.launcher = network?.launcher(count + index) ?? []
            return agent
        }
        for index in 0..<count {
            try nodes.configure(index, replacing: "seeds: []", with: "seeds: [\"\(agents[0].address)\"]")
        }
    }

    /// Runs a scene without a key and with one at the same time, since the scenes mostly wait.
    static func inBothModes(_ scene: @escaping @Sendable (_ key: String) async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for key in ["", key] { group.addTask { try await scene(key) } }
            try await group.waitForAll()
        }
    }

    var names: [String] { nodes.members.map(\.name) + agents.map(\.name) }

    /// The nodes join through the first agent. The other agents join through the first node.
    func start() async throws {
        try await agents[0].start()
        for index in nodes.members.indices { try nodes.start(index) }
        try await nodes.settled(isSynced: false)
        for agent in agents.dropFirst() { try await agent.start(joining: nodes.members[0].address) }
        for name in names { try await allSee(name, as: "alive") }
    }

    /// Makes a node serve Serf's RPC from its next start on.
    func serveRPC(on index: Int) throws -> SerfTool {
        let (address, token) = ("127.0.0.1:\(try FreePorts.take(1)[0])", "0123456789abcdef")
        try nodes.configure(
            index, replacing: "kind: udp", with: "kind: udp, rpc_addr: \"\(address)\", rpc_auth: \(token)")
        return SerfTool(address: address, directory: nodes.directory, token: token)
    }

    func process(_ name: String) throws -> NodeProcess {
        try #require(nodes.members.first { $0.name == name }?.process ?? agents.first { $0.name == name }?.process)
    }

    /// Stops a member gracefully. An agent leaves only at SIGINT.
    func stop(_ name: String) async throws {
        let others = agents.filter { $0.name != name && $0.process?.isRunning == true }
        func counts() -> [Int] { others.map { $0.count(of: "Leave", name) } }
        let before = counts()
        try process(name).signal(SIGINT)
        try await eventually("the agents log that \(name) has left") {
            zip(counts(), before).allSatisfy(>)
        }
        try await allSee(name, as: "left")
        _ = try await process(name).status()
    }

    func kill(_ name: String) throws {
        kills[name, default: 0] += 1
        try process(name).crash()
    }

    func restart(_ name: String) async throws {
        if let index = nodes.members.firstIndex(where: { $0.name == name }) {
            try nodes.start(index)
            try await nodes.ready(index)
        }
        try await agents.first { $0.name == name }?.start(joining: nodes.members[nodes.running[0]].address)
        try await allSee(name, as: "alive")
    }

    /// Waits until all other running members show this status; `nil`: until they do not list the member.
    func allSee(_ name: String, as status: String?) async throws {
        try await eventually("all see \(name) as \(status ?? "gone")") {
            let ofAgents = try await agents.filter { $0.name != name && $0.process?.isRunning == true }
                .asyncMap { try await $0.tool.members()[name]?.status }
            let ofNodes = try await nodes.running.filter { nodes.members[$0].name != name }
                .asyncMap { try await nodes[$0].info().status(of: name) }
            return (ofAgents + ofNodes).allSatisfy { $0 == status }
        }
    }

    /// Checks that no agent has complained, and that no member has failed more often than it was killed. An agent would
    /// complain of any replication message.
    func checkLogs() {
        for agent in agents {
            #expect(agent.complaints(killed: Set(kills.keys)) == [], "\(output)")
            for name in names { #expect(agent.count(of: "Failed", name) <= kills[name] ?? 0, "\(name)\n\(output)") }
        }
    }

    var output: String {
        nodes.output + agents.map { "\n--- \($0.name)\n" + $0.lines.suffix(30).joined(separator: "\n") }.joined()
    }
}
