internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import Glibc

/// Brings the stored records of a collection in line with its declaration.
struct MigrateCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "migrate", "Brings stored records in line with their declaration.",
        """
        It converts values of an older type, fills in new defaults, and extends the expiries that are shorter than \
        the 'ttl'. It changes no null, count or expiry that a write has chosen, and never shortens a life. It counts the values that it cannot convert, and leaves them. Without \
        --yes the command only prints what it would change. It is safe beside other writes, and may be repeated. A warning \
        names the members that the node cannot ask, or that have other declarations: repeat the command once they have \
        followed.
        """, failure: "some records may be left")

    /// The time between two lines of progress, where the standard error is no terminal.
    private static let progressInterval: Duration = .seconds(5)

    @Option(name: CommandLineNames.both("collection"), help: ArgumentHelp("The collection.", valueName: "name"))
    var collection: String
    @Flag(name: CommandLineNames.both("keep-expiries"), help: "Extend no expiry.")
    var keepsExpiries: Bool = false
    @Flag(name: CommandLineNames.both("yes"), help: "Carry the changes out.") var isConfirmed: Bool = false
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    private struct Outcome {
        var readCount: Int64 = 0
        var changedCount: Int64 = 0
        var tally = MigrationTally()
        var absent = NotAsked()
        var notFollowed: [String] = []
    }

    func run() async throws {
        let outcome: Outcome = try await NodeClient.with(node) { client in
            _ = try await client.declaration(of: collection)
            return try await pass(client)
        }
        let records: String = "\(outcome.changedCount) of \(outcome.readCount.counted("record"))"
        var lines: [String] = ["\(isConfirmed ? "Migrated" : "Would migrate") \(records) of \(collection)."]
        for kind in MigrationResult.allCases {
            lines += outcome.tally.entries.filter { $0.result == kind }.map(line)
        }
        if !isConfirmed, outcome.changedCount > 0 { lines.append("Nothing is changed yet. To do it, add --yes.") }
        func total(_ kinds: MigrationResult...) -> JSONValue {
            .integer(outcome.tally.entries.filter { kinds.contains($0.result) }.reduce(0) { $0 + $1.count })
        }
        try result.show(
            lines: lines,
            .object(ifAny: [
                "dry_run": .boolean(!isConfirmed), "read": .integer(outcome.readCount),
                "changed": .integer(outcome.changedCount), "converted": total(.converted),
                "filled": total(.filled),
                "extended": total(.extended), "unconvertible": total(.unconvertible, .key),
                "values": outcome.tally.json, "not_asked": outcome.absent.json,
                "not_followed": outcome.notFollowed.isEmpty ? nil : .array(outcome.notFollowed.map(JSONValue.string)),
            ]))
    }

    private func line(_ entry: MigrationTally.Entry) -> String {
        let (values, records): (String, String) = (entry.count.counted("value"), entry.count.counted("record"))
        let text: String =
            switch entry.result {
            case .converted: "convert \(values)"
            case .filled: "fill in the default of \(records)"
            case .extended:
                "extend the life of \(records) to the ttl (see --keep-expiries)"
            case .unconvertible: "cannot convert \(values) to the type and its rules"
            case .key: "cannot convert or fill \(values) of the key"
            case .cleared: "keep the empty value that a write has set in \(records)"
            case .counted: "keep the count of \(records), whose increments have counted from 0"
            case .deferred: "cannot fill in the default of \(records) while a replica is away"
            case .pinned: "keep the end that a write has chosen in \(records)"
            }
        let ids: String =
            entry.ids.map(RecordFault.quote).joined(separator: ", ") + (entry.count > entry.ids.count ? ", …" : "")
        let line: String = "  \(entry.field): \(text): \(ids)"
        return entry.result.isChange ? line : Terminal.output.paint(line, .warning)
    }

    /// Goes through all pages.
    private func pass(_ client: NodeClient) async throws -> Outcome {
        let progress = TerminalProgress()
        defer { progress.clear() }
        var outcome = Outcome()
        var after: String?
        var total: Int64 = 0
        var nextLine: ContinuousClock.Instant = .now + Self.progressInterval
        repeat {
            let answer: JSONObject = try await page(after: after, client)
            if after == nil {
                total = answer.integer("total") ?? 0
                warnOfReplicas(in: answer, &outcome)
            }
            after = answer.string("after")
            outcome.readCount += answer.integer("read") ?? 0
            outcome.changedCount += answer.integer("changed") ?? 0
            outcome.tally.add(answer.objects("values"))
            let text: String = "\(outcome.readCount) of \(max(total, outcome.readCount).counted("record"))"
            progress.replace(with: text)
            if isatty(STDERR_FILENO) != 1, .now >= nextLine {
                TerminalProgress.warn(text)
                nextLine = .now + Self.progressInterval
            }
        } while after != nil
        return outcome
    }

    private func warnOfReplicas(in answer: JSONObject, _ outcome: inout Outcome) {
        outcome.absent.note(answer)
        if case let names = answer.strings("not_asked"), !names.isEmpty {
            let text: String =
                "Warning: the node could not ask \(names.joined(separator: ", ")). Their records are not migrated, so "
                + "repeat the command when they are back."
            TerminalProgress.warn(Terminal.errors.paint(text, .warning))
        }
        outcome.notFollowed = answer.strings("not_followed")
        guard !outcome.notFollowed.isEmpty else { return }
        let text: String =
            "Warning: \(outcome.notFollowed.joined(separator: ", ")) may have other declarations. Converted values can "
            + "show as null there, and writes there still use the former types and defaults. "
            + "Repeat the command once all have followed."
        TerminalProgress.warn(Terminal.errors.paint(text, .warning))
    }

    private func page(after: String?, _ client: NodeClient) async throws -> JSONObject {
        let body: JSONValue = .object(ifAny: [
            "dry_run": .boolean(!isConfirmed), "keep_expiries": .boolean(keepsExpiries),
            "after": after.map(JSONValue.string),
        ])
        do {
            return try await client.call(.migrate(of: collection), body)
        } catch  where isConfirmed && after != nil {
            throw CommandFailure("\(error)\nSome records may be migrated. To go on, repeat the command")
        }
    }
}
