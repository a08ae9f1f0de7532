internal import ACSAPIValues
internal import ACSCommands

/// The replicas whose writes a node could not fetch before it carried out a command.
struct NotAsked: Sendable {
    private var names: Set<String> = []

    var isEmpty: Bool { names.isEmpty }

    /// The value of `not_asked` in the command's result; `nil` without names.
    var json: JSONValue? { isEmpty ? nil : .array(names.sorted().map(JSONValue.string)) }

    /// Takes the names from an answer of the node.
    mutating func note(_ answer: JSONObject) { names.formUnion(answer.strings("not_asked")) }

    /// Writes the names to the standard error, if there are any. `effect` is a sentence.
    func warn(_ effect: String) {
        guard !isEmpty else { return }
        let text: String = "Warning: the node could not ask \(names.sorted().joined(separator: ", ")). \(effect)"
        TerminalProgress.warn(Terminal.errors.paint(text, .warning))
    }
}
