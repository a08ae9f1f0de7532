extension String {
    /// Compares byte for byte. `==` also accepts texts that are equivalent in Unicode.
    package func isSame(as other: String) -> Bool {
        guard utf8.count == other.utf8.count else { return false }
        var (text, other) = (self, other)
        return text.withUTF8 { bytes in other.withUTF8 { bytes.elementsEqual($0) } }
    }
}
