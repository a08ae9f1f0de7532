import Foundation
import Testing

/// A real Serf agent. Its log covers all its runs.
final class AgentProcess {
    let name: String
    let address: String
    let tool: SerfTool
    /// The address to listen on, and a command prefix.
    var bind: String
    var launcher: [String] = []
    private let key: String
    private(set) var process: NodeProcess?

    /// An empty key means in clear.
    init(_ name: String, host: String = "127.0.0.1", key: String, in directory: URL) throws {
        let ports = try FreePorts.take(2)
        (self.name, self.key, address) = (name, key, "\(host):\(ports[0])")
        bind = address
        tool = SerfTool(address: "\(host):\(ports[1])", directory: directory)
    }

    /// Starts the agent, and waits until it has joined.
    func start(joining seed: String? = nil) async throws {
        let options = [
            "-node=\(name)", "-bind=\(bind)", "-rpc-addr=\(tool.address)", "-encrypt=\(key)", "-tag=role=web",
        ]
        process = try NodeProcess(
            command: launcher + [SerfTool.path, "agent"] + options, in: tool.directory, log: "agent-\(address).log")
        try await process?.eventually("\(name) answers") { try await tool.members()[name] != nil }
        if let seed { try await tool.run("join \(seed)") }
    }

    /// The log without the lines about clients of the RPC.
    var lines: [Substring] { (process?.output ?? "").split(separator: "\n").filter { !$0.contains("agent.ipc") } }

    /// Errors, and lines about unknown messages. An agent also logs an error when it dials a member that has just been
    /// killed, and when it probes during its own stop. These two kinds do not count.
    func complaints(killed: Set<String>) -> [Substring] {
        lines.filter { line in
            (line.contains("[ERR") || line.lowercased().contains("unknown"))
                && !line.contains("use of closed network connection")
                && !killed.contains { line.contains("Push/Pull with \($0) failed") && line.contains("refused") }
        }
    }

    /// How often the agent has logged the event, such as `Leave` or `Failed`.
    func count(of event: String, _ member: String) -> Int {
        (process?.output ?? "").components(separatedBy: "EventMember\(event): \(member) ").count - 1
    }
}
