import Foundation

/// A source that hands out `bytes` in pieces.
func source(_ bytes: [UInt8], pieceBytes: Int = 4096) -> () -> [UInt8]? {
    var rest = bytes[...]
    return {
        defer { rest = rest.dropFirst(pieceBytes) }
        return rest.isEmpty ? nil : Array(rest.prefix(pieceBytes))
    }
}

extension String {
    var bytes: [UInt8] { Array(utf8) }

    /// The text in each encoding of Unicode, without and with a byte order mark.
    var inAllEncodings: [[UInt8]] {
        [self, "\u{feff}" + self].flatMap { text in
            let wide = [
                text.utf16.map { unit in [8, 0].map { UInt8(truncatingIfNeeded: unit >> $0) } },
                text.unicodeScalars.map { unit in [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: unit.value >> $0) } },
            ]
            return [text.bytes] + wide.flatMap { [$0.flatMap { $0 }, $0.flatMap { $0.reversed() }] }
        }
    }

    /// The text with each kind of line end.
    var withAllLineEnds: [String] { ["\n", "\r\n", "\r"].map { replacingOccurrences(of: "\n", with: $0) } }
}
