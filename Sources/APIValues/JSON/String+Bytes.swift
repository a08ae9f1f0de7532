extension String {
    /// Compares byte for byte. `==` also accepts texts that are equivalent in Unicode.
    @inline(__always)
    package func isSame(as other: String) -> Bool { utf8.count == other.utf8.count && hasBytes(of: other) }

    /// Both texts have the same length.
    private func hasBytes(of other: String) -> Bool {
        // Any other text that is equivalent to an ASCII text has more bytes.
        if utf8Span.isKnownASCII { return self == other }
        var (text, other) = (self, other)
        return text.withUTF8 { bytes in other.withUTF8 { bytes.elementsEqual($0) } }
    }
}
