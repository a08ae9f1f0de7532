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
        replicas. If it cannot ask one, it refuses without --force. A replica with writes that the compaction has not seen \
        keeps its version of the record as rescued, so run the command while the records are at rest.
        """, failure: "some records may be left")

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Option(name: CommandLineNames.both("id"), help: "Only this record, however few entries it has.") var id: String?
    @Flag(name: CommandLineNames.both("dry-run"), help: "Only count the records, and name the missing members.")
    var isDryRun: Bool = false
    @Flag(name: CommandLineNames.both("yes"), help: "Has no effect, since the command begins with no dry run.")
    var isConfirmed: Bool = false
    @OptionGroup var force: ForceOption
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        var total = PagedAnswers()
        var count: Int = 0
        try await NodeClient.with(node) { client in
            _ = try await client.declaration(of: collection)
            repeat {
                let answer: JSONObject
                do { answer = try await page(after: total.after, client) } catch  where count > 0 && !isDryRun {
                    throw CommandFailure("\(error)\nSome records are compacted. To go on, repeat the command")
                }
                total.note(answer)
                count += answer.strings("ids").count
            } while total.after != nil
        }
        try result.show(
            lines: ["\(isDryRun ? "Would compact" : "Compacted") \(count.counted("record"))."]
                + force.lines(ofLossesIn: total.lossy, isDryRun: isDryRun),
            .object(ifAny: [
                "compacted": .integer(count), "dry_run": isDryRun ? .boolean(true) : nil,
                "not_asked": total.notAsked.json, "losses": total.lossy["losses"],
            ]))
    }

    private func page(after: String?, _ client: NodeClient) async throws -> JSONObject {
        try await client.call(
            .compact(of: collection),
            .object(ifAny: [
                "id": id.map(JSONValue.string), "after": after.map(JSONValue.string),
                "dry_run": isDryRun ? .boolean(true) : nil, "force": force.json,
            ]))
    }
}
