internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// Makes room in records whose counters and sets have gathered many entries.
struct CompactCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "compact", "Drops the old entries of counters and sets.",
        """
        A counter keeps an entry for each node that has ever changed it, and a set one for each removed element. This command \
        writes the records that have many entries anew, with the values that they show. Writes to these records that the \
        node has not received yet are lost, so run it while all nodes are synced and the records are at rest.
        """, failure: "some records may be left")

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Option(name: CommandLineNames.both("id"), help: "Only this record, however few entries it has.") var id: String?
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        var (count, after): (Int, String?) = (0, nil)
        try await NodeClient.with(node) { client in
            _ = try await client.declaration(of: collection)
            repeat {
                let answer: JSONObject = try await client.call(
                    .compact(of: collection),
                    .object(ifAny: ["id": id.map(JSONValue.string), "after": after.map(JSONValue.string)]))
                (count, after) = (count + answer.strings("ids").count, answer.string("after"))
            } while after != nil
        }
        try result.show("Compacted \(count.counted("record")).", ["compacted": .integer(count)])
    }
}
