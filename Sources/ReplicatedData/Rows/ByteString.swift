/// A UTF-8 text that is compared byte for byte.
///
/// `String ==` tests canonical equivalence: `é` equals `e` with a combining accent. Keys must be compared by their
/// bytes alone, and so must values where replicas break a tie.
package struct ByteString: Hashable, Comparable, Sendable, CustomStringConvertible, ExpressibleByStringInterpolation {
    package let string: String

    /// Takes the text as it is.
    package init(_ string: String) { self.string = string }
    /// Takes the literal as it is.
    package init(stringLiteral value: String) { string = value }

    /// `nil` when the bytes are not valid UTF-8.
    package init?(utf8 bytes: ArraySlice<UInt8>) {
        // `String(validating:as:)` is generic, and takes several times as long.
        let string: String? = bytes.withUnsafeBufferPointer { buffer in
            do { return String(copying: try UTF8Span(validating: buffer.span)) } catch { return nil }
        }
        guard let string else { return nil }
        self.string = string
    }

    /// The bytes that count.
    package var utf8: String.UTF8View { string.utf8 }

    /// Whether the bytes are the same.
    package static func == (left: Self, right: Self) -> Bool {
        left.utf8.count == right.utf8.count && withBytes(left, right) { firstDifference($0, $1) == nil }
    }

    /// Orders by bytes. A text comes before its continuations.
    package static func < (left: Self, right: Self) -> Bool {
        withBytes(left, right) { left, right in
            guard let index = firstDifference(left, right) else { return left.count < right.count }
            return left[index] < right[index]
        }
    }

    package func hash(into hasher: inout Hasher) {
        var string = string
        string.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        hasher.combine(0xff as UInt8)
    }

    package var description: String { string }

    // MARK: Contiguous bytes, which every native Swift string has

    private static func withBytes(
        _ left: Self, _ right: Self, _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) -> Bool {
        var (left, right) = (left.string, right.string)
        return left.withUTF8 { left in
            right.withUTF8 { right in body(UnsafeRawBufferPointer(left), UnsafeRawBufferPointer(right)) }
        }
    }

    /// The index of the first byte that differs, within the shorter length; `nil`: none. Compares eight bytes at a
    /// time, since merges compare rows all the time.
    private static func firstDifference(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int? {
        let count = min(left.count, right.count)
        var index = 0
        while count - index >= 8 {
            let difference =
                left.loadUnaligned(fromByteOffset: index, as: UInt64.self)
                ^ right.loadUnaligned(fromByteOffset: index, as: UInt64.self)
            if difference != 0 { return index + difference.littleEndian.trailingZeroBitCount / 8 }
            index += 8
        }
        while index < count {
            if left[index] != right[index] { return index }
            index += 1
        }
        return nil
    }
}
