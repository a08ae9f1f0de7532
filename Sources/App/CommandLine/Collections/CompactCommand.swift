internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// Makes room in records whose counters and sets have gathered many entries.
struct CompactCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "compact", "Drops the old entries of counters and sets.",
        """
        A counter keeps an entry for each node that has ever changed it, and a set one for each element. Those of \
        removed elements go by themselves. This command \
        writes the records that have many entries anew, with the values that they show. The node first fetches the writes of all \
        members. Writes to these records that it still lacks are lost, so run it while all nodes are up, none lags, and the records are \
        at rest. A warning names the members that the node cannot ask, before anything is written. At a terminal, the command then asks.
        """, failure: "some records may be left")

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Option(name: CommandLineNames.both("id"), help: "Only this record, however few entries it has.") var id: String?
    @Flag(name: CommandLineNames.both("dry-run"), help: "Only count the records, and name the missing members.")
    var isDryRun: Bool = false
    @Flag(name: CommandLineNames.both("yes"), help: "Do not ask if a member is missing.") var isConfirmed: Bool = false
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        var (count, after): (Int, String?) = (0, nil)
        var absent = AbsentReplicas()
        try await NodeClient.with(node) { client in
            _ = try await client.declaration(of: collection)
            if !isDryRun { try await absent.find { try await page(after: nil, isDryRun: true, client) } }
            absent.warn(Self.loss)
            if !absent.isEmpty, !isConfirmed, Question.canBeAsked { try Question.demand() }
            repeat {
                let answer: JSONObject = try await page(after: after, isDryRun: isDryRun, client)
                absent.note(answer)
                absent.warn(Self.loss)
                (count, after) = (count + answer.strings("ids").count, answer.string("after"))
            } while after != nil
        }
        try result.show(
            "\(isDryRun ? "Would compact" : "Compacted") \(count.counted("record")).",
            .object(ifAny: [
                "compacted": .integer(count), "dry_run": isDryRun ? .boolean(true) : nil, "not_asked": absent.json,
            ]))
    }

    private static let loss: String = "A compacted record loses the writes that only they have."

    private func page(after: String?, isDryRun: Bool, _ client: NodeClient) async throws -> JSONObject {
        try await client.call(
            .compact(of: collection),
            .object(ifAny: [
                "id": id.map(JSONValue.string), "after": after.map(JSONValue.string),
                "dry_run": isDryRun ? .boolean(true) : nil,
            ]))
    }
}
