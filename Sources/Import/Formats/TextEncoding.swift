/// The encoding of a file, by any name that `iconv` knows.
package struct TextEncoding: Sendable, Equatable {
    package static let utf8 = TextEncoding(known: "utf-8")

    /// In lower case. It needs no quotes in a shell.
    package let name: String

    /// `nil` for an unknown name, and for one with a suffix such as `//IGNORE`, which would drop or change characters.
    package init?(named given: String) {
        let name: String = given.lowercased()
        // `iconv` skips other characters, and takes a name without letters and digits for the locale's encoding.
        let isPlain: Bool = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.:".contains($0)) }
        guard isPlain, let first = name.first, first.isLetter || first.isNumber else { return nil }
        self = name == "utf8" ? .utf8 : TextEncoding(known: name)
        guard (try? TextConverter(from: self)) != nil else { return nil }
    }

    private init(known name: String) { self.name = name }
}
