internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// The health check of a container.
struct ProbeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "probe", "Tells by its exit status whether a node is ready.",
        """
        For health checks on machines without curl. --url may be the probe listener. The node asks for no API token, except \
        for --synced at its REST API.
        """,
        failure: "the node is not ready, or with --synced is not synced")

    @Flag(
        name: CommandLineNames.both("synced"),
        help:
            "Demand that the node is synced too, and name its faulty links. Wait for this before you stop the next node."
    )
    var synced = false
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        try await NodeClient.with(node) { client in
            let answer = try await client.call(.healthReady, nil)
            guard synced else { return try result.show("The node is ready.", .object(answer)) }
            let info = try await client.call(.healthInfo(transport: nil), nil)
            let links = LinksText(info: info)
            let advice: [String] = links.advice.map { Terminal.output.paint($0) }
            if let fault = Self.fault(in: info) {
                let cause: String = "\(node.url) \(Terminal.output.paint(fault))"
                throw CommandFailure(([cause] + advice).joined(separator: "\n"))
            }
            let faults: JSONValue? = advice.isEmpty ? nil : .array(links.faults.map { JSONValue.object($0) })
            let value: JSONValue = .object(ifAny: ["ready": .boolean(true), "synced": .boolean(true), "links": faults])
            try result.show(lines: ["The node is ready and synced."] + advice, value)
        }
    }

    /// What keeps the node of this `/health/info` from being ready and synced; `nil`: nothing.
    private static func fault(in info: JSONObject) -> String? {
        guard let isReady = info.boolean("ready"), let isSynced = info.boolean("synced") else {
            return "is no node: it does not tell whether it is synced"
        }
        guard isReady else { return "is not ready: \(info.string("activity") ?? "no reason is given")" }
        guard !isSynced else { return nil }
        // A node of 0.2.0 does not tell what it waits for.
        let waits = info.strings("waits_for")
        return "is ready, but not synced" + (waits.isEmpty ? "" : ". It waits for \(waits.joined(separator: "; "))")
    }
}
