internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ACSREST

/// The replicas whose writes a node lacks. A command that can lose such writes names these replicas before it writes.
struct AbsentReplicas {
    private var notAsked = NotAsked()
    private var named: Set<String> = []

    var isEmpty: Bool { notAsked.isEmpty }

    /// The value of `not_asked` in the command's result; `nil` without names.
    var json: JSONValue? { notAsked.json }

    /// Takes the names from a dry run. A refusal is left to the command's own request, which meets it too.
    mutating func find(by dryRun: () async throws -> JSONObject) async throws {
        do { note(try await dryRun()) } catch is NodeRefusal { return }
    }

    /// For a command without a dry run. A caller who may not read the node's health gets no names.
    mutating func find(inHealthOf client: NodeClient) async {
        guard let info = try? await client.call(.healthInfo(transport: nil), nil) else { return }
        let down: [JSONObject] = info.object("collection").objects("held_up_by").filter { $0.string("cause") == "down" }
        notAsked.add(down.compactMap { $0.string("name") })
    }

    /// Takes the names from an answer of the node.
    mutating func note(_ answer: JSONObject) { notAsked.note(answer) }

    /// Takes the names that an import has gathered.
    mutating func note(_ others: NotAsked) { notAsked.add(others.names) }

    /// For an answer about the declarations; `nil` unless its node has never had the cluster's data.
    static func newerFileWarning(in answer: JSONObject) -> String? {
        let names: [String] = answer.strings("never_met")
        guard !names.isEmpty else { return nil }
        return "Warning: this node has never had the data of \(names.joined(separator: ", ")). A newer file may exist "
            + "there, which an apply here would replace. Unless the cluster is new, wait until this node is synced."
    }

    /// Writes the names that no earlier warning has had to the standard error. `effect` is a sentence.
    mutating func warn(_ effect: String) {
        let new: [String] = notAsked.names.subtracting(named).sorted()
        guard !new.isEmpty else { return }
        named.formUnion(new)
        let text: String = "Warning: the node could not ask \(new.joined(separator: ", ")). \(effect)"
        TerminalProgress.warn(Terminal.errors.paint(text, .warning))
    }
}
