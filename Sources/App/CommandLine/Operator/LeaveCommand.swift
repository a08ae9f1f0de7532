internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// Takes a running node out of its cluster for good.
struct LeaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "leave", "Takes a running node out of its cluster for good, and stops it.",
        """
        The node stops serving, and the cluster stops waiting for it. When another node has confirmed that it has all data, the node \
        ends with status 0. Its database is no longer needed then. If it is started again, it catches up before it serves.
        """, failure: "the node stays a member")

    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let answer = try await NodeClient.with(node) { try await $0.call(.leave, nil) }
        let roster = answer.strings("roster").joined(separator: ", ")
        try result.show("The node has handed its data over, and stops. Members: \(roster)", .object(answer))
    }
}
