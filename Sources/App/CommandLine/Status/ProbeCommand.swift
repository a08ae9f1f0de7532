internal import ArgumentParser
internal import Operations

/// The health check of a container.
struct ProbeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "probe", "Tells by its exit status whether a node is ready.",
        "For health checks on machines without curl. --url may be the probe listener. The node asks for no token.",
        failure: "the node is not ready")

    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let answer = try await NodeClient.with(node) { try await $0.call(.healthReady, nil) }
        try result.show("The node is ready.", .object(answer))
    }
}
