internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// Makes a whole collection what one node showed at an earlier time.
struct UndoCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "undo", "Takes a collection back to an earlier time.",
        """
        The collection must declare 'history'. Each record that has changed since becomes what this node showed then, by \
        ordinary writes and deletes. Without --yes the command only prints what it would change. Another undo takes an undo \
        back.
        """, failure: "the undo is incomplete, or the history does not reach so far")

    /// The ids that the text names for each kind of change.
    private static let shownCount: Int = 10

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Option(
        name: CommandLineNames.both("to"),
        help: ArgumentHelp("A time in RFC 3339, or 10m for ten minutes ago.", valueName: "time"))
    var time: String
    @Flag(name: CommandLineNames.both("yes"), help: "Carry the changes out.") var isConfirmed: Bool = false
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func validate() throws {
        guard PastTime(time) != nil else { throw ValidationError("--to: expected \(PastTime.expectation)") }
    }

    func run() async throws {
        var (time, after): (String, String?) = (time, nil)
        var changes: [String: (count: Int, ids: [String])] = [:]
        try await NodeClient.with(node) { client in
            _ = try await client.declaration(of: collection)
            repeat {
                let body: JSONValue = .object(ifAny: [
                    "to": .string(time), "dry_run": .boolean(!isConfirmed), "after": after.map(JSONValue.string),
                ])
                let answer: JSONObject
                do { answer = try await client.call(.undo(of: collection), body) } catch
                    where isConfirmed && after != nil
                {
                    throw CommandFailure(
                        "\(error)\nSome records are undone. To go on, repeat the command with --to \(time)")
                }
                (time, after) = (answer.string("to") ?? time, answer.string("after"))
                for record in answer.objects("records") {
                    let kind: String = record.string("change") ?? ""
                    let (count, ids): (Int, [String]) = changes[kind] ?? (0, [])
                    changes[kind] = (count + 1, count < Self.shownCount ? ids + [record.string("id") ?? ""] : ids)
                }
            } while after != nil
        }
        let kinds: [(name: String, verb: String)] = [
            ("created", "bring back"), ("updated", "change"), ("deleted", "delete"),
        ]
        var lines: [String] = ["\(isConfirmed ? "Took" : "Would take") \(collection) back to \(time):"]
        for (name, verb) in kinds {
            let (count, ids): (Int, [String]) = changes[name] ?? (0, [])
            let named: String = ids.map(RecordFault.quote).joined(separator: ", ") + (count > ids.count ? ", …" : "")
            lines.append("  \(verb) \(count.counted("record"))\(count > 0 ? ": \(named)" : "")")
        }
        if !isConfirmed, !changes.isEmpty { lines.append("Nothing is changed yet. To do it, add: --to \(time) --yes") }
        let counts: [(String, JSONValue)] = kinds.map { ($0.name, .integer(changes[$0.name]?.count ?? 0)) }
        try result.show(
            lines: lines, .object(JSONObject([("to", .string(time)), ("dry_run", .boolean(!isConfirmed))] + counts)))
    }
}
