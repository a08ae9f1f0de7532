extension String {
    /// The words in lines of at most `width` characters, each with its line break. A longer word has a line of its own.
    package func wrapped(to width: Int = 120) -> String {
        var lines: [String] = []
        for word in split(separator: " ") {
            if let last = lines.last, last.count + 1 + word.count <= width {
                lines[lines.count - 1] += " " + word
            } else {
                lines.append(String(word))
            }
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
