internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser

/// Shows the cluster as one node sees it.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "status", "Shows the members, their fingerprints and lag, and all warnings.",
        """
        LINK is how the node reaches a member. \
        RTT is the round trip to it. LAG is the age of its oldest change that the node lacks. CLOCK is how far its \
        clock is ahead of the node's time. Equal fingerprints prove equal data. They differ while writes are under way.
        """, failure: "the node does not answer")

    /// A watcher learns of a silent node after this many seconds.
    private static let watchTimeoutSeconds: Int64 = 3

    @Flag(name: CommandLineNames.both("watch"), help: "Ask again each second, until interrupted.")
    var watch = false
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    mutating func run() async throws {
        if watch { node.timeoutSeconds = min(node.timeoutSeconds, Self.watchTimeoutSeconds) }
        try await NodeClient.with(node) { client in
            guard watch else {
                let (lines, value) = try await ask(client)
                return try result.show(lines: lines, value)
            }
            while true {
                try await showFrame(client)
                try await Task.sleep(for: .seconds(1))
            }
        }
    }

    private func ask(_ client: NodeClient) async throws -> (lines: [String], value: JSONValue) {
        let info = try await client.call(.healthInfo(transport: nil), nil)
        guard info["members"] != nil else { throw CommandFailure("\(node.url) is no node: it tells of no members") }
        return (StatusText(info: info, terminal: .output).lines, .object(info))
    }

    /// A failure is a frame like any other, since the node may come back.
    private func showFrame(_ client: NodeClient) async throws {
        let terminal = Terminal.output
        var frame: (lines: [String], value: JSONValue)
        do { frame = try await ask(client) } catch {
            frame = ([terminal.paint("\(error)", .bad)], ["error": "\(error)"])
        }
        let time = StatusText.date(Timestamp.format(WallClock.milliseconds()))
        frame.lines = [terminal.paint("\(node.url) at \(time)", .faint)] + frame.lines + [""]
        guard terminal.isInteractive, !result.json else { return try result.show(lines: frame.lines, frame.value) }
        try ResultOptions.write(terminal.screen(frame.lines))
    }
}
