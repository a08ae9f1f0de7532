internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSREST
internal import ACSReplicatedData
internal import ArgumentParser

/// Removes a collection from the cluster.
struct DropCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "drop", "Removes a collection's records, history and conflicts.",
        """
        They leave every node, whether it declares the collection or not, and no undo brings them back. Without --yes the \
        command only prints the number of records, and the nodes that may use them. The node first fetches the writes of all \
        replicas. If it cannot ask one, it refuses without --force. That replica then keeps the records that it has \
        changed as rescued, and records that only it has stay. Declarations stay as they are.
        """, failure: "no node knows the collection, or some records may be left")

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Flag(name: CommandLineNames.both("yes"), help: "Carry the drop out.") var isConfirmed: Bool = false
    @OptionGroup var force: ForceOption
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func validate() throws {
        guard RowKey.isCollectionName(collection.utf8) else {
            throw ValidationError("--collection: expected a lower-case letter, and then such letters, digits or _")
        }
    }

    func run() async throws {
        var total = PagedAnswers()
        var (count, doubt): (Int64, String?) = (0, nil)
        var users: [String] = []
        try await NodeClient.with(node) { client in
            repeat {
                let answer: JSONObject
                do { answer = try await page(after: total.after, client) } catch  where count > 0 {
                    throw CommandFailure("\(error)\nSome records are deleted. To go on, repeat the command")
                }
                guard answer.boolean("unknown") != true else {
                    throw CommandFailure(
                        "no node declares a collection '\(collection)', or has records of it; 'status' lists the collections"
                    )
                }
                total.note(answer)
                users = answer.strings("may_use")
                count += answer.integer("records") ?? 0
                doubt = answer.string("doubt") ?? doubt
            } while total.after != nil
        }
        let reach: String = total.notAsked.isEmpty ? " from all nodes" : ""
        var lines: [String] = [
            "\(isConfirmed ? "Dropped" : "Would drop") \(collection)\(reach): \(count.counted("record")), "
                + "and any history and conflicts."
        ]
        if let doubt { lines.append(Terminal.output.paint("Other nodes may have more records: \(doubt).", .warning)) }
        if !users.isEmpty {
            let names: String = users.joined(separator: ", ")
            lines.append(Terminal.output.paint("These nodes declare it, or may still use it: \(names).", .warning))
        }
        if !total.notAsked.isEmpty {
            let names: String = total.notAsked.names.sorted().joined(separator: ", ")
            lines.append("Records that only these nodes have stay, so repeat the drop when they are back: \(names).")
        }
        lines += force.lines(ofLossesIn: total.lossy, isDryRun: !isConfirmed)
        if !isConfirmed { lines.append("Nothing is changed yet. To do it, add --yes. No undo takes it back.") }
        try result.show(
            lines: lines,
            .object(ifAny: [
                "records": .integer(count), "dry_run": .boolean(!isConfirmed), "doubt": doubt.map(JSONValue.string),
                "not_asked": total.notAsked.json, "losses": total.lossy["losses"],
                "may_use": users.isEmpty ? nil : .array(users.map(JSONValue.string)),
            ]))
    }

    private func page(after: String?, _ client: NodeClient) async throws -> JSONObject {
        try await client.call(
            .drop(of: collection),
            .object(ifAny: [
                "dry_run": .boolean(!isConfirmed), "after": after.map(JSONValue.string), "force": force.json,
            ]))
    }
}
