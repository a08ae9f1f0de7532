internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// The health check of a container.
struct ProbeCommand: AsyncParsableCommand {
    private static let maxWaitSeconds: Double = 7 * 86_400
    private static let pause: Duration = .milliseconds(250)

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

    @Option(
        name: CommandLineNames.both("wait"),
        help: ArgumentHelp(
            "Ask until the answer is yes, but no longer than this, such as 30 or 2m. Then name what the node waits for.",
            valueName: "time"),
        transform: { text in
            guard let seconds = Quantity.seconds(text), (0...maxWaitSeconds).contains(seconds) else {
                throw ValidationError("expected a time of at most 7d, such as 30 or 2m")
            }
            return Duration.seconds(seconds)
        })
    var wait: Duration?

    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let answer: (lines: [String], value: JSONValue) = try await NodeClient.with(node) { client in
            if let wait { try await ask(client, for: wait) } else { try await ask(client) }
        }
        try result.show(lines: answer.lines, answer.value)
    }

    /// Throws unless the answer is yes.
    private func ask(_ client: NodeClient) async throws -> (lines: [String], value: JSONValue) {
        let answer = try await client.call(.healthReady, nil)
        guard synced else { return (["The node is ready."], .object(answer)) }
        let info = try await client.call(.healthInfo(transport: nil), nil)
        let links = LinksText(info: info)
        let advice: [String] = links.advice.map { Terminal.output.paint($0) }
        if let fault = Self.fault(in: info) {
            let cause: String = "\(node.url) \(Terminal.output.paint(fault))"
            throw CommandFailure(([cause] + Self.warnings(in: info)).joined(separator: "\n"))
        }
        let faults: JSONValue? = advice.isEmpty ? nil : .array(links.faults.map { JSONValue.object($0) })
        let value: JSONValue = .object(ifAny: ["ready": .boolean(true), "synced": .boolean(true), "links": faults])
        return (["The node is ready and synced."] + advice, value)
    }

    /// Repeats the question after every failure: a node that restarts refuses connections, and may have other tokens then.
    private func ask(_ client: NodeClient, for wait: Duration) async throws -> (lines: [String], value: JSONValue) {
        let end: ContinuousClock.Instant = .now + wait
        while true {
            // A node that hangs must not make the wait much longer, and a slow one still gets time for its last answer.
            let hasty: NodeClient = client.timingOut(after: max(end - .now, .seconds(2)))
            do { return try await ask(hasty) } catch {
                guard .now >= end else {
                    try await Task.sleep(for: min(Self.pause, end - .now))
                    continue
                }
                let info: JSONObject? =
                    error is NodeRefusal ? try? await hasty.call(.healthInfo(transport: nil), nil) : nil
                let waits: [String] = (info?.strings("waits_for") ?? []).map {
                    Terminal.output.paint("Waiting for \($0)")
                }
                let lines: [String] = ["\(error)"] + waits + (info.map(Self.warnings(in:)) ?? [])
                throw CommandFailure(lines.joined(separator: "\n"))
            }
        }
    }

    private static func warnings(in info: JSONObject) -> [String] {
        info.objects("warnings").compactMap { $0.string("message") }.map { Terminal.output.paint($0) }
    }

    /// What keeps the node of this `/health/info` from being ready and synced; `nil`: nothing.
    private static func fault(in info: JSONObject) -> String? {
        guard let isReady = info.boolean("ready"), let isSynced = info.boolean("synced") else {
            return "is no node: it does not tell whether it is synced"
        }
        guard isReady else { return "is not ready: \(info.string("activity") ?? "no reason is given")" }
        guard !isSynced else { return nil }
        let waits = info.strings("waits_for")
        return "is ready, but not synced" + (waits.isEmpty ? "" : ". It waits for \(waits.joined(separator: "; "))")
    }
}
