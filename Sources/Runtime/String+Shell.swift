extension String {
    /// The text as one word of a shell, for a command that a message suggests.
    package var shellWord: String {
        let isPlain: Bool = allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:".contains($0)) }
        guard !isPlain || isEmpty else { return self }
        // A quote with a combining mark is another character to Swift, but not to a shell.
        return "'" + unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}
