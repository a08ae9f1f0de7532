/// Checked LZW codes in memberlist's variant, which is that of GIF with 8-bit literals.
///
///     0..255 literals, 256 clear, 257 end, 258..4095 table entries; 9 to 12 bits each, least significant bit first
///
/// The check finds the size of the output without writing it. A caller can so refuse a bomb at the cost of its input.
struct LZW {
    private static let clearCode = 256
    private static let endCode = 257
    private static let firstEntry = 258
    private static let widths = 9...12

    /// The size of `expanded()`.
    let outputBytes: Int
    private let codes: ArraySlice<UInt8>

    /// `nil` when a code is not in the table or the end code is missing. Ignores bytes after the end code.
    init?(_ codes: ArraySlice<UInt8>) {
        guard let count = codes.withUnsafeBufferPointer({ Self.decode($0, into: nil) }) else { return nil }
        (self.codes, outputBytes) = (codes, count)
    }

    /// The output. Check `outputBytes` first: it can be 2,500 times the input.
    func expanded() -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: outputBytes) { buffer, count in
            let output = buffer.baseAddress
            count = codes.withUnsafeBufferPointer { Self.decode($0, into: output) } ?? 0
        }
    }

    /// Returns the size of the output, for which `output` must have room.
    private static func decode(_ input: UnsafeBufferPointer<UInt8>, into output: UnsafeMutablePointer<UInt8>?) -> Int? {
        // Entry n is the output of the n-th code since the clear code, and one more byte. So the table needs only the
        // position where the output of each code starts.
        var starts: [Int] = []
        var width = widths.lowerBound
        var (bits, bitCount) = (0, 0)
        var (readBytes, writtenBytes) = (0, 0)
        while true {
            while bitCount < width {
                guard readBytes < input.count else { return nil }
                bits |= Int(input[readBytes]) << bitCount
                (readBytes, bitCount) = (readBytes + 1, bitCount + 8)
            }
            let code = bits & (1 << width - 1)
            (bits, bitCount) = (bits >> width, bitCount - width)
            if code == endCode { return writtenBytes }
            if code == clearCode {
                starts.removeAll(keepingCapacity: true)
                width = widths.lowerBound
                continue
            }
            if endCode + starts.count < 1 << widths.upperBound { starts.append(writtenBytes) }
            if endCode + starts.count == 1 << width, width < widths.upperBound { width += 1 }
            if code < clearCode {
                output?[writtenBytes] = UInt8(code)
                writtenBytes += 1
                continue
            }
            let entry = code - firstEntry
            guard entry + 1 < starts.count else { return nil }
            let (first, last) = (starts[entry], starts[entry + 1])
            if let output {
                // The last byte of the newest entry exists only after the other bytes are copied.
                (output + writtenBytes).update(from: output + first, count: last - first)
                output[writtenBytes + last - first] = output[last]
            }
            writtenBytes += last - first + 1
        }
    }
}
