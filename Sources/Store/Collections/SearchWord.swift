internal import CACSSQLite
internal import Foundation

/// A word to look for in texts, without regard to case and accents.
package struct SearchWord: Hashable, Sendable {
    /// The blocks of Latin, Greek and Cyrillic. The marks of other scripts are no accents, and count.
    private static let accented: [Range<UInt32>] = [0x80..<0x530, 0x1e00..<0x2000]
    private static let accents: Range<UInt32> = 0x300..<0x370
    /// Letters that Unicode does not decompose, and that people type without their stroke or ligature.
    private static let spellings: [Unicode.Scalar: String] = [
        "ß": "ss", "æ": "ae", "œ": "oe", "ø": "o", "ł": "l", "đ": "d", "ð": "d", "þ": "th", "ħ": "h", "ı": "i",
        "ς": "σ",
    ]
    /// For each block of `accented`, what its scalars compare as.
    private static let foldings: [[[UInt8]]] = accented.map { block in
        block.compactMap(Unicode.Scalar.init).map { scalar in
            scalar.properties.lowercaseMapping.decomposedStringWithCanonicalMapping.unicodeScalars
                .filter { !accents.contains($0.value) }.flatMap { (spellings[$0] ?? String($0)).utf8 }
        }
    }

    /// Folded, and not empty.
    package let text: String

    /// The different words between the blanks of a text.
    package static func words(in text: String) -> [SearchWord] {
        let folded: String = String(decoding: fold(text), as: UTF8.self)
        let all: [Substring] = folded.unicodeScalars.split(whereSeparator: \.properties.isWhitespace).map(
            Substring.init)
        return Set(all).sorted().map { SearchWord(text: String($0)) }
    }

    /// Whether the text has this word, also within another one.
    package func occurs(in other: String) -> Bool {
        var (word, other): (String, String) = (text, other)
        return word.withUTF8 { word in other.withUTF8 { Self.occurs(word, in: $0) } }
    }

    /// What the search index gets for these strings. FTS5 would end at a NUL, so that becomes a blank.
    static func indexedText(of strings: [ArraySlice<UInt8>]) -> String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(strings.reduce(0) { $0 + $1.count + 1 })
        for string in strings {
            if !bytes.isEmpty { bytes.append(0) }
            bytes += string.reduce(0, |) < 0x80 ? string : fold(String(decoding: string, as: UTF8.self))[...]
        }
        return String(decoding: bytes.map { $0 == 0 ? UInt8(ascii: " ") : small($0) }, as: UTF8.self)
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

    /// Gives the connection the function `acs_occurs(word, text)`.
    static func register(on connection: borrowing Connection) {
        sqlite3_create_function_v2(
            connection.handle, "acs_occurs", 2, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nil,
            { context, _, values in
                func bytes(_ value: OpaquePointer?) -> UnsafeBufferPointer<UInt8> {
                    UnsafeBufferPointer(
                        start: sqlite3_value_blob(value)?.assumingMemoryBound(to: UInt8.self),
                        count: Int(sqlite3_value_bytes(value)))
                }
                let isFound: Bool =
                    sqlite3_value_type(values?[1]) == SQLITE_TEXT
                    && SearchWord.occurs(bytes(values?[0]), in: bytes(values?[1]))
                sqlite3_result_int(context, isFound ? 1 : 0)
            }, nil, nil, nil)
    }

    private static func occurs(_ word: UnsafeBufferPointer<UInt8>, in text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard text.reduce(0, |) < 0x80 else {
            return fold(String(decoding: text, as: UTF8.self)).withUnsafeBufferPointer { contains(word, in: $0) }
        }
        return contains(word, in: text)
    }

    /// Capitals of ASCII in `text` count as small letters.
    private static func contains(_ word: UnsafeBufferPointer<UInt8>, in text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard let first = word.first, word.count <= text.count else { return false }
        for start in 0...(text.count - word.count) where small(text[start]) == first {
            var count: Int = 1
            while count < word.count, small(text[start + count]) == word[count] { count += 1 }
            if count == word.count { return true }
        }
        return false
    }

    private static func small(_ byte: UInt8) -> UInt8 { byte &- UInt8(ascii: "A") < 26 ? byte | 0x20 : byte }

    private static func fold(_ text: String) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.utf8.count)
        for scalar in text.unicodeScalars {
            if scalar.isASCII {
                bytes.append(small(UInt8(scalar.value)))
            } else if let block = accented.firstIndex(where: { $0.contains(scalar.value) }) {
                bytes += foldings[block][Int(scalar.value - accented[block].lowerBound)]
            } else if scalar.properties.changesWhenLowercased {
                bytes += scalar.properties.lowercaseMapping.utf8
            } else {
                bytes += scalar.utf8
            }
        }
        return bytes
    }
}
