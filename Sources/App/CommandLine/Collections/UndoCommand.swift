internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser

/// Makes a whole collection what it was at an earlier time.
struct UndoCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "undo", "Takes a collection back to an earlier time.",
        """
        The collection must declare 'history'. Each record that has changed since becomes what it was then, by \
        ordinary writes and deletes. That takes increments back too, such as the sales from a stock. --field confines the \
        undo to some fields of the records that exist. Without --yes the command only prints what it would change. Another undo takes an undo \
        back. The node refuses if it cannot ask a replica, whose writes the undo could end, or if the undo is too large \
        for the history to take it back. --force accepts that.
        """, failure: "the undo is incomplete, or the node's history cannot tell that state")

    /// The ids that the text names for each kind of change.
    private static let shownCount: Int = 10

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Option(
        name: CommandLineNames.both("to"),
        help: ArgumentHelp("A time in RFC 3339, or 10m for ten minutes ago.", valueName: "time"))
    var time: String
    @Option(
        name: CommandLineNames.both("field"),
        help: ArgumentHelp(
            "Undo only this field, and delete or bring back no record. May be repeated.", valueName: "name"))
    var fields: [String] = []
    @Flag(name: CommandLineNames.both("yes"), help: "Carry the changes out.") var isConfirmed: Bool = false
    @OptionGroup var force: ForceOption
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func validate() throws {
        guard PastTime(time) != nil else { throw ValidationError("--to: expected \(PastTime.expectation(for: time))") }
    }

    func run() async throws {
        var outcome: Outcome = .init(time: self.time)
        var absent = NotAsked()
        try await NodeClient.with(node) { client in
            let declaration: CollectionDeclaration = try await client.declaration(of: collection)
            let declared: [String] = declaration.fields.map(\.name)
            if let unknown = fields.first(where: { !declared.contains($0) }) {
                throw CommandFailure(
                    "--field: \(collection) has no field \(RecordFault.quote(unknown)), only "
                        + declared.joined(separator: ", "))
            }
            // The node may refuse any page, so all are checked before the first write.
            outcome = try await pass(to: outcome.time, isDryRun: true, &absent, client)
            if isConfirmed { outcome = try await pass(to: outcome.time, isDryRun: false, &absent, client) }
        }
        let (time, changes): (String, [String: (count: Int, ids: [String])]) = (outcome.time, outcome.changes)
        let kinds: [(name: String, verb: String)] = [
            ("created", "bring back"), ("updated", "change"), ("deleted", "delete"),
        ]
        let subject: String = fields.isEmpty ? collection : "\(fields.joined(separator: ", ")) of \(collection)"
        var lines: [String] = ["\(isConfirmed ? "Took" : "Would take") \(subject) back to \(time):"]
        for (name, verb) in kinds where fields.isEmpty || name == "updated" {
            let (count, ids): (Int, [String]) = changes[name] ?? (0, [])
            let named: String = ids.map(RecordFault.quote).joined(separator: ", ") + (count > ids.count ? ", …" : "")
            lines.append("  \(verb) \(count.counted("record"))\(count > 0 ? ": \(named)" : "")")
        }
        lines += warnings(of: outcome).map { Terminal.output.paint($0, .warning) }
        if outcome.shortenedCount > 0 {
            let text: String =
                "This gives \(outcome.shortenedCount.counted("record")) an earlier end than the present ttl. "
                + "'auto-cluster-sync migrate --collection \(collection)' extends them again."
            lines.append(Terminal.output.paint(text, .warning))
        }
        lines += force.lines(ofLossesIn: outcome.firstAnswer, isDryRun: !isConfirmed)
        if !isConfirmed, !changes.isEmpty { lines.append("Nothing is changed yet. To do it, add: --to \(time) --yes") }
        let counts: [(String, JSONValue)] = kinds.map { ($0.name, .integer(changes[$0.name]?.count ?? 0)) }
        var json: JSONObject = JSONObject([("to", .string(time)), ("dry_run", .boolean(!isConfirmed))] + counts)
        let increments: [JSONValue] = outcome.increments.sorted { $0.key < $1.key }.map {
            ["field": .string($0.key), "records": .integer($0.value.count), "change": .integer($0.value.change)]
        }
        if !increments.isEmpty { json.append("increments", .array(increments)) }
        if outcome.shortenedCount > 0 { json.append("shortened", .integer(outcome.shortenedCount)) }
        if let names = absent.json { json.append("not_asked", names) }
        if let losses = outcome.firstAnswer["losses"] { json.append("losses", losses) }
        try result.show(lines: lines, .object(json))
    }

    private struct Outcome {
        var time: String
        var changes: [String: (count: Int, ids: [String])] = [:]
        /// By counter: the records whose increments are taken back, and the change of their sum.
        var increments: [String: (count: Int64, change: Int128)] = [:]
        var shortenedCount: Int64 = 0
        /// It has the losses of all pages.
        var firstAnswer = JSONObject()
    }

    private func warnings(of outcome: Outcome) -> [String] {
        guard !outcome.increments.isEmpty else { return [] }
        let counters: [String] = outcome.increments.sorted { $0.key < $1.key }.map { field, taken in
            "This takes back increments of \(field) in \(taken.count.counted("record")), which changes it by "
                + "\(taken.change > 0 ? "+" : "")\(taken.change) in all."
        }
        let advice: String =
            isConfirmed
            ? "Another undo takes this one back. --field confines an undo to some fields."
            : "To keep the increments, name only the other fields with --field."
        return counters + [advice]
    }

    /// Goes through all pages. The check before the writes ends as soon as the node vouches for the rest.
    private func pass(to time: String, isDryRun: Bool, _ absent: inout NotAsked, _ client: NodeClient)
        async throws -> Outcome
    {
        var (outcome, after): (Outcome, String?) = (Outcome(time: time), nil)
        repeat {
            let body: JSONValue = .object(ifAny: [
                "to": .string(outcome.time), "dry_run": .boolean(isDryRun), "after": after.map(JSONValue.string),
                "fields": fields.isEmpty ? nil : .array(fields.map(JSONValue.string)), "force": force.json,
            ])
            let answer: JSONObject
            do {
                answer = try await client.call(.undo(of: collection), body)
            } catch let refusal as NodeRefusal where refusal.status == 409 && after == nil {
                throw refusal
            } catch  where !isDryRun {
                throw CommandFailure(
                    "\(error)\nSome records may be undone. To go on, repeat the command with --to \(outcome.time)")
            }
            if after == nil { outcome.firstAnswer = answer }
            (outcome.time, after) = (answer.string("to") ?? outcome.time, answer.string("after"))
            absent.note(answer)
            outcome.shortenedCount += answer.integer("shortened") ?? 0
            for counter in answer.objects("increments") {
                let field: String = counter.string("field") ?? ""
                outcome.increments[field, default: (0, 0)].count += counter.integer("records") ?? 0
                outcome.increments[field, default: (0, 0)].change += Int128(counter.integer("change") ?? 0)
            }
            if isConfirmed, answer.boolean("past_known") == true { break }
            for record in answer.objects("records") {
                let kind: String = record.string("change") ?? ""
                let (count, ids): (Int, [String]) = outcome.changes[kind] ?? (0, [])
                outcome.changes[kind] = (count + 1, count < Self.shownCount ? ids + [record.string("id") ?? ""] : ids)
            }
        } while after != nil
        return outcome
    }
}
