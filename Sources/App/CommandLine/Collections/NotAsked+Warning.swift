internal import ACSCommands
internal import ACSImport

extension NotAsked {
    /// Writes the names to the standard error, if there are any. `effect` is a sentence.
    func warn(_ effect: String) {
        guard !isEmpty else { return }
        let text: String = "Warning: the node could not ask \(names.sorted().joined(separator: ", ")). \(effect)"
        TerminalProgress.warn(Terminal.errors.paint(text, .warning))
    }
}
