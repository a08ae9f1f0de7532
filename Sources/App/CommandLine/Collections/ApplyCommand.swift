internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import ArgumentParser

/// Stores declarations for the whole cluster.
struct ApplyCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .ofOperator(
        "apply", "Gives all nodes new collections, views and rights.",
        """
        The file is what collections_file takes. Without --yes the command only prints what would change. A change \
        that loses stored data, such as a shorter ttl or history, also needs --force. All nodes \
        follow the file, also new ones and those that return, unless cluster.declarations is local. The command names the replicas \
        that have not followed yet, and so does 'status'. 'declare --url URL' prints the declarations in force.
        """, failure: "the file has a fault or would lose data, or the node could not store it")

    @Argument(help: "The YAML file; - is the standard input.", completion: .file()) var file: String
    @Flag(name: CommandLineNames.both("yes"), help: "Store the file in the cluster.") var isConfirmed: Bool = false
    @OptionGroup var force: ForceOption
    @OptionGroup var node: NodeOptions
    @OptionGroup var result: ResultOptions

    func run() async throws {
        let content: SmallFile
        do { content = try SmallFile(file, maximumBytes: CollectionsFile.maximumBytes) } catch {
            throw CommandFailure("\(file): \(error)")
        }
        let yaml: String = try content.validText(path: file)
        var answer: JSONObject = try await NodeClient.with(node) { client in
            do {
                return try await client.call(
                    .applyDeclarations,
                    .object(ifAny: ["yaml": .string(yaml), "dry_run": .boolean(!isConfirmed), "force": force.json]))
            } catch let refusal as NodeRefusal where [409, 422].contains(refusal.status) {
                throw CommandFailure("\(refusal)\nNothing is changed.")
            }
        }
        answer.append("dry_run", .boolean(!isConfirmed))
        try result.show(lines: lines(of: answer), .object(answer))
    }

    private func lines(of answer: JSONObject) -> [String] {
        let terminal: Terminal = .output
        let changes: [String] = answer.strings("changes")
        var lines: [String] = (changes.isEmpty ? ["The file changes no declaration."] : changes).map {
            terminal.paint($0)
        }
        if !answer.objects("effects").isEmpty { lines.append("") }
        for effect in answer.objects("effects") {
            let bound: String = effect.boolean("at_least") == true ? "at least " : ""
            let counted: String = effect.string("counted").map { "\($0): " } ?? ""
            let count: String = effect.integer("count").map { " (\(counted)\(bound)\($0))" } ?? ""
            let place: String = ["collection", "field"].compactMap { effect.string($0) }.joined(separator: ".")
            let text: String = "Warning: \(place): \(effect.string("message") ?? "")\(count)."
            lines += [terminal.paint(text, .warning), terminal.paint("  \(effect.string("advice") ?? "")")]
        }
        lines += answer.strings("warnings").map { terminal.paint("Warning: \($0)", .warning) }
        if let warning = Self.newerFileWarning(in: answer) { lines.append(terminal.paint(warning, .warning)) }
        let laggards: [String] = answer.objects("not_followed").map {
            terminal.paint("  \($0.string("name") ?? ""): \($0.string("reason") ?? "")")
        }
        guard isConfirmed else {
            let heading: [String] = laggards.isEmpty ? [] : ["These replicas would not follow now:"]
            let action: String = changes.isEmpty ? "To store it anyway" : "To do it"
            return lines + heading + laggards + losses(in: answer) + ["Nothing is changed yet. \(action), add --yes."]
        }
        let outcome: String =
            laggards.isEmpty ? "Applied. All replicas have followed." : "Applied. These replicas have not followed yet:"
        return lines + [terminal.paint(outcome, .strong)] + laggards
    }

    /// Each loss is one of the effects, so this only names their places.
    private func losses(in answer: JSONObject) -> [String] {
        var places: [Substring] = []
        for case let message? in answer.objects("losses").map({ $0.string("message") }) {
            if case let place = message.prefix(while: { $0 != ":" }), !places.contains(place) { places.append(place) }
        }
        guard !places.isEmpty else { return [] }
        let advice: String = force.isGiven ? "" : " " + ForceOption.advice
        return [
            Terminal.output.paint("The file would lose data of \(places.joined(separator: ", ")).\(advice)", .warning)
        ]
    }

    /// For an answer about the declarations; `nil` unless its node has never had the cluster's data.
    static func newerFileWarning(in answer: JSONObject) -> String? {
        let names: [String] = answer.strings("never_met")
        guard !names.isEmpty else { return nil }
        return "Warning: this node has never had the data of \(names.joined(separator: ", ")). A newer file may exist "
            + "there, which an apply here would replace. Unless the cluster is new, wait until this node is synced."
    }
}
