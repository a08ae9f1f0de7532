package import NIOCore

/// Cuts the pieces of an export into lines.
package struct LineSplitter {
    /// The start of a line whose end has not come yet.
    private var rest: [UInt8] = []

    package init() {}

    package mutating func lines(endingIn piece: ByteBuffer) -> [ArraySlice<UInt8>] {
        let start: Int = rest.count
        piece.withUnsafeReadableBytes { rest.append(contentsOf: $0) }
        guard let end = rest[start...].lastIndex(of: .lineFeed) else { return [] }
        let lines: [ArraySlice<UInt8>] = rest[..<end].split(separator: UInt8.lineFeed)
        rest = Array(rest[(end + 1)...])
        return lines
    }
}
