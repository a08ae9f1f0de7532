internal import ACSAPIValues
internal import ACSImport
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser
internal import Glibc
internal import NIOCore

/// Takes a member that is down out of the roster.
struct EvictCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "evict", "Tells a running node that another member is gone for good.",
        """
        The whole cluster stops waiting for the member, and forgets old deletes without it. The member may still come back \
        with its database. It then catches up before it serves: deleted data stays deleted, and its own new data is kept.

        If it never comes back, the writes that it has not sent yet are lost. So remove a node that still runs with 'leave', \
        which hands them over first.
        """, failure: "no member was evicted")

    private static let secrets: String = """
        Its secrets stay valid: the cluster key, its API and admin tokens, a JWT secret, and its keys for TLS and WireGuard.
        If a stranger may have the machine, see docs/security.md#a-lost-machine.
        """

    @Argument(help: "The node.name of the member.") var name: String
    @Flag(help: "Evict a member that is alive. It counts as a replica again once it has caught up.") var force = false
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let body: JSONValue = ["name": .string(name), "force": .boolean(force)]
        warnOfUnsentWrites()
        let answer = try await NodeClient.with(node) { try await $0.call(.evict, body) }
        let members: String = answer.strings("roster").joined(separator: ", ")
        try result.show("Evicted \(name). Members: \(members)\n\(Self.secrets)", .object(answer))
    }

    /// Writes to the standard error, so also with `--json`. A failure to do so changes no result.
    private func warnOfUnsentWrites() {
        let text: String = """
            Warning: the unsent writes of an evicted node may be lost. They arrive only if it comes back with its database.
            If you can still reach the node, run 'leave' on it before you discard it: that hands them over.
            """
        let lines: String = Terminal.errors.paint(lines: text, .warning) + "\n"
        try? ByteBuffer(string: lines).write(to: STDERR_FILENO, named: "the standard error")
    }
}
