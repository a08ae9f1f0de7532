package import ACSReplicatedData
internal import Foundation

/// A word to look for in texts. Both are compared as `SearchFolding` has them.
package struct SearchWord: Hashable, Sendable {
    private static let blank: UInt8 = 0x20
    /// FTS5 holds all trigrams of a text in memory, which takes up to 60 times the text's size.
    private static let maxIndexedBytes: Int = 128 << 10

    /// Folded, and not empty.
    package let text: String

    /// The different words between the blanks of a text, without quotes and sentence marks at their ends. A text of
    /// only such marks keeps them, since it would otherwise find everything.
    package static func words(in text: String) -> [SearchWord] {
        var text: String = text
        let folded: String = text.withUTF8 { SearchFolding.withFolded($0) { String(decoding: $0, as: UTF8.self) } }
        let all: [Substring.UnicodeScalarView] = folded.unicodeScalars.split(whereSeparator: \.properties.isWhitespace)
        let trimmed: [Substring.UnicodeScalarView] = all.compactMap { word in
            guard let first = word.firstIndex(where: isKept), let last = word.lastIndex(where: isKept) else {
                return nil
            }
            return word[first...last]
        }
        let words: [String] = (trimmed.isEmpty ? all : trimmed).map { String(Substring($0)) }
        return Set(words).sorted().map { SearchWord(text: $0) }
    }

    private static func isKept(_ scalar: Unicode.Scalar) -> Bool {
        !scalar.properties.isQuotationMark && !scalar.properties.isTerminalPunctuation && scalar != "¿" && scalar != "¡"
    }

    /// Whether each word is in one of these strings and sets, also within another word. Each value is folded once.
    package static func allOccur(_ words: [SearchWord], in values: some Sequence<FieldValue.Content>) -> Bool {
        var missing: [[UInt8]] = words.map { Array($0.text.utf8) }
        for value in values where !missing.isEmpty {
            let bytes: [UInt8]
            switch value {
            case .string(let string): bytes = Array(string.utf8)
            case .json(let set): bytes = text(ofSet: set.utf8)
            default: continue
            }
            bytes.withUnsafeBufferPointer { raw in
                SearchFolding.withFolded(raw) { folded in
                    missing.removeAll { word in word.withUnsafeBufferPointer { contains($0, in: folded) } }
                }
            }
        }
        return missing.isEmpty
    }

    /// What the search index gets for the strings of one record: one text, or several for a large record. FTS5 would end at
    /// a NUL, so that becomes a blank.
    static func indexedTexts(of strings: [ArraySlice<UInt8>]) -> [String] {
        var texts: [String] = []
        var bytes: [UInt8] = []
        bytes.reserveCapacity(min(maxIndexedBytes, strings.reduce(0) { $0 + $1.count + 1 }))
        for (place, string) in strings.enumerated() {
            if !bytes.isEmpty { bytes.append(blank) }
            string.withUnsafeBufferPointer { SearchFolding.withFolded($0) { bytes.append(contentsOf: $0) } }
            guard bytes.count >= maxIndexedBytes || place == strings.count - 1 else { continue }
            for index in bytes.indices where bytes[index] == 0 { bytes[index] = blank }
            texts.append(String(decoding: bytes, as: UTF8.self))
            bytes.removeAll(keepingCapacity: true)
        }
        return texts
    }

    /// The elements of a JSON array of strings, with blanks between them. No word has a blank.
    static func text(ofSet json: some Collection<UInt8>) -> [UInt8] {
        if json.contains(UInt8(ascii: "\\")) {
            let set: StringSet = StringSet(FieldValue(.json(String(decoding: json, as: UTF8.self)))) ?? StringSet()
            return Array(set.elements.sorted { $0.lexicographicallyPrecedes($1) }.joined(separator: [blank]))
        }
        var isInElement: Bool = false
        return json.map { (byte) -> UInt8 in
            guard byte == UInt8(ascii: "\"") else { return isInElement ? byte : blank }
            isInElement.toggle()
            return blank
        }
    }

    /// An FTS5 query that each text with these words meets; `nil`: all words are too short. Each trigram costs a look-up,
    /// so a word gives only every second one, and a long word fewer.
    static func indexQuery(for words: [SearchWord]) -> String? {
        let trigrams: [String] = words.flatMap { word in
            let scalars: [Unicode.Scalar] = Array(word.text.unicodeScalars)
            let (last, step): (Int, Int) = (scalars.count - 3, 2 + scalars.count / 16)
            return stride(from: 0, to: last < 0 ? 0 : last + step, by: step).map { scalars[min($0, last)...].prefix(3) }
                .filter { !$0.contains("\0") }.map { String(String.UnicodeScalarView($0)).quotedForSQL }
        }
        return trigrams.isEmpty ? nil : trigrams.joined(separator: " ")
    }

    /// `word` is folded already.
    static func occurs(_ word: UnsafeBufferPointer<UInt8>, in text: UnsafeBufferPointer<UInt8>, isSet: Bool) -> Bool {
        if isSet { return Self.text(ofSet: text).withUnsafeBufferPointer { occurs(word, in: $0, isSet: false) } }
        // Only a text beyond ASCII can grow by its folding.
        if text.count < word.count, text.reduce(0, |) < 0x80 { return false }
        return SearchFolding.withFolded(text) { contains(word, in: $0) }
    }

    /// Looks for the word's last byte, since the letters of a script share their first ones. `memmem` would build a table
    /// for each text.
    private static func contains(_ word: UnsafeBufferPointer<UInt8>, in text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard let last = word.last, let wanted = word.baseAddress, let start = UnsafeRawPointer(text.baseAddress) else {
            return false
        }
        var end: Int = word.count - 1
        while end < text.count, let found = memchr(start + end, Int32(last), text.count - end) {
            end = start.distance(to: UnsafeRawPointer(found)) + 1
            if memcmp(start + (end - word.count), wanted, word.count) == 0 { return true }
        }
        return false
    }
}
