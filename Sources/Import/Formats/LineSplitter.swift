package import NIOCore

/// Cuts the pieces of an export into lines.
package struct LineSplitter {
    /// The start of a line whose end has not come yet.
    private var rest: [UInt8] = []

    package init() {}

    package mutating func lines(endingIn piece: ByteBuffer) -> [ArraySlice<UInt8>] {
        var (lines, start, place): ([ArraySlice<UInt8>], Int, Int) = ([], 0, rest.count)
        piece.withUnsafeReadableBytes { rest.append(contentsOf: $0) }
        while let end = rest.withUnsafeBufferPointer({ $0[place...].firstIndex(of: .lineFeed) }) {
            if end > start { lines.append(rest[start..<end]) }
            (start, place) = (end + 1, end + 1)
        }
        if start > 0 { rest = Array(rest[start...]) }
        return lines
    }
}
