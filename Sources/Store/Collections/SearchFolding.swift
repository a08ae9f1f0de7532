internal import Foundation

/// The form in which a search compares texts: NFKC in small letters, without accents and invisible characters, and with
/// one apostrophe.
/// Any change to it needs a new `SearchScope.form`.
///
/// Foundation only fills the tables. Its normalisation is too slow for a scan.
struct SearchFolding: Sendable {
    private struct Part {
        let value: UInt32
        /// Unicode's canonical combining class; 0 for a letter.
        var order: UInt8 = 0
        /// Whether it may compose with the scalar before it.
        var mayCompose: Bool = false
    }

    /// Built for the first text that is not ASCII.
    private static let tables = SearchFolding()
    /// No later scalar changes, but for `lateInvisibles`.
    private static let end: UInt32 = 0x2fa20
    /// Tags and variation selectors.
    private static let lateInvisibles: ClosedRange<UInt32> = 0xe0000...0xe0fff
    /// Marks are sorted only so far, which keeps the time linear (UAX #15, "Stream-Safe Text Format").
    private static let maxMarkCount: Int = 30
    /// The blocks whose marks people leave out: those of Latin, Greek and Cyrillic without the stroke of `≠`, and those of
    /// Hebrew and Arabic. All other marks count.
    private static let accents: [ClosedRange<UInt32>] = [0x300...0x337, 0x339...0x36f, 0x591...0x6ff, 0x898...0x8ff]
    /// It only stretches an Arabic word.
    private static let tatweel: Unicode.Scalar = "\u{640}"
    private static let apostrophes: Set<Unicode.Scalar> = Set("`´ʹʻʼʽ‘’‛′\u{1fbd}\u{1fbf}\u{1ffd}".unicodeScalars)
    /// Letters that Unicode does not decompose, and that people type without their stroke or ligature.
    private static let spellings: [Unicode.Scalar: String] = [
        "ß": "ss", "æ": "ae", "œ": "oe", "ø": "o", "ł": "l", "đ": "d", "ð": "d", "þ": "th", "ħ": "h", "ı": "i",
        "ς": "σ",
    ]

    /// For each scalar, its place in `decompositions`; 0: it needs no work.
    private var places: [UInt16] = Array(repeating: 0, count: Int(SearchFolding.end))
    private var decompositions: [[Part]] = [[]]
    /// By `pair`.
    private var compositions: [UInt64: UInt32] = [:]

    /// Calls `body` with the folded text. Both are UTF-8.
    static func withFolded<Value>(_ text: UnsafeBufferPointer<UInt8>, _ body: (UnsafeBufferPointer<UInt8>) -> Value)
        -> Value
    {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: text.count) { (room) -> Value in
            var bits: UInt8 = 0
            for index in 0..<text.count {
                let byte: UInt8 = text[index]
                bits |= byte
                room[index] = fold(ascii: byte)
            }
            if bits < 0x80 { return body(UnsafeBufferPointer(start: room.baseAddress, count: text.count)) }
            let folded: [UInt8] = tables.compose(tables.decompose(String(decoding: text, as: UTF8.self)))
            return folded.withUnsafeBufferPointer { body($0) }
        }
    }

    private static func fold(ascii byte: UInt8) -> UInt8 {
        if byte &- UInt8(ascii: "A") < 26 { return byte | 0x20 }
        return byte == UInt8(ascii: "`") ? UInt8(ascii: "'") : byte
    }

    private func decompose(_ text: String) -> [Part] {
        var parts: [Part] = []
        parts.reserveCapacity(text.utf8.count)
        for scalar in text.unicodeScalars {
            let place: Int = scalar.value < Self.end ? Int(places[Int(scalar.value)]) : 0
            guard place > 0 else {
                if !Self.lateInvisibles.contains(scalar.value) { parts.append(Part(value: scalar.value)) }
                continue
            }
            for part in decompositions[place] {
                var index: Int = parts.count
                let first: Int = part.order == 0 ? index : max(0, index - Self.maxMarkCount)
                parts.append(part)
                while index > first, parts[index - 1].order > part.order {
                    parts.swapAt(index - 1, index)
                    index -= 1
                }
            }
        }
        return parts
    }

    private func compose(_ parts: [Part]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 4 * parts.count) { bytes, count in
            var index: Int = 0
            while index < parts.count {
                var value: UInt32 = parts[index].value
                index += 1
                while index < parts.count, parts[index].mayCompose, let both = composition(value, parts[index].value) {
                    value = both
                    index += 1
                }
                UTF8.encode(Unicode.Scalar(value) ?? " ") { byte in
                    bytes[count] = byte
                    count += 1
                }
            }
        }
    }

    /// Hangul composes by arithmetic (The Unicode Standard, §3.12).
    private func composition(_ first: UInt32, _ second: UInt32) -> UInt32? {
        switch (first, second) {
        case (0x1100...0x1112, 0x1161...0x1175):
            let syllable: UInt32 = (first - 0x1100) * 21 + (second - 0x1161)
            return 0xac00 + syllable * 28
        case (0xac00...0xd7a3, 0x11a8...0x11c2):
            return (first - 0xac00).isMultiple(of: 28) ? first + (second - 0x11a7) : nil
        default: return compositions[Self.pair(first, second)]
        }
    }

    private static func pair(_ first: UInt32, _ second: UInt32) -> UInt64 { UInt64(first) << 32 | UInt64(second) }

    private init() {
        // The gaps have ideographs and Hangul syllables.
        let blocks: [Range<UInt32>] = [0..<0x3400, 0xa000..<0xac00, 0xf900..<0x20000, 0x2f800..<Self.end]
        var seconds: Set<UInt32> = Set(0x1161...0x11c2)
        var all: [(scalar: Unicode.Scalar, folded: [Unicode.Scalar])] = []
        for value in blocks.joined() {
            guard let scalar = Unicode.Scalar(value) else { continue }
            let changes: Bool = scalar.properties.changesWhenNFKCCaseFolded || scalar.properties.changesWhenLowercased
            // Composed letters end with the kana, but for some historic scripts.
            let mayBeComposed: Bool = value < 0x3100 || (0x11000..<0x11a00).contains(value)
            guard changes || mayBeComposed || scalar.properties.canonicalCombiningClass != .notReordered else {
                continue
            }
            let folded: [Unicode.Scalar] = Self.decomposition(of: scalar)
            all.append((scalar, folded))
            if !changes, folded.count == 2, !folded[1].isASCII {
                compositions[Self.pair(folded[0].value, folded[1].value)] = value
                seconds.insert(folded[1].value)
            }
        }
        for (scalar, folded) in all {
            let parts: [Part] = folded.map {
                Part(
                    value: $0.value, order: $0.properties.canonicalCombiningClass.rawValue,
                    mayCompose: seconds.contains($0.value))
            }
            if folded == [scalar], parts[0].order == 0, !parts[0].mayCompose { continue }
            places[Int(scalar.value)] = UInt16(decompositions.count)
            decompositions.append(parts)
        }
    }

    private static func decomposition(of scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        // NFKC would make a blank and an accent of some apostrophes.
        if apostrophes.contains(scalar) { return ["'"] }
        var folded: [Unicode.Scalar] = []
        for part in String(scalar).decomposedStringWithCompatibilityMapping.lowercased().unicodeScalars {
            if apostrophes.contains(part) {
                folded.append("'")
            } else if let spelling = spellings[part] {
                folded += spelling.unicodeScalars
            } else if !isIgnored(part) {
                folded.append(part)
            }
        }
        return folded
    }

    private static func isIgnored(_ scalar: Unicode.Scalar) -> Bool {
        if scalar == tatweel || scalar.properties.isDefaultIgnorableCodePoint { return true }
        return scalar.properties.generalCategory == .nonspacingMark && accents.contains { $0.contains(scalar.value) }
    }
}
