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

    /// The text in UTF-8, without and with a byte order mark.
    var withAndWithoutMark: [[UInt8]] { [bytes, ("\u{feff}" + self).bytes] }

    /// The text with each kind of line end.
    var withAllLineEnds: [String] { ["\n", "\r\n", "\r"].map { replacingOccurrences(of: "\n", with: $0) } }
}
