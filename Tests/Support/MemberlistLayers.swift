import Transport

/// Writes memberlist's compression, which the plugin only reads.
package enum MemberlistLayers {
    /// A compressed message that expands to `bytes`.
    package static func compressed(_ bytes: [UInt8]) -> [UInt8] { wrapped(lzw(bytes)) }

    /// A compressed message that expands to `count` bytes 08, and is as short as possible. At most 7 million bytes.
    package static func bomb(_ count: Int) -> [UInt8] {
        var (codes, left) = ([Int](), count)
        while left > 0 {
            let length = min(left, codes.count + 1)
            codes.append(length == 1 ? 8 : 256 + length)
            left -= length
        }
        return wrapped(packed(codes))
    }

    /// The LZW codes of `bytes`. Unlike Go's encoder, this one goes on with a full table.
    package static func lzw(_ bytes: [UInt8]) -> [UInt8] {
        var (codes, table) = ([Int](), [Int: Int]())
        for byte in bytes.map(Int.init) {
            if let last = codes.last {
                if let longer = table[last << 8 | byte] {
                    codes[codes.count - 1] = longer
                    continue
                }
                if 257 + codes.count < 4_096 { table[last << 8 | byte] = 257 + codes.count }
            }
            codes.append(byte)
        }
        return packed(codes)
    }

    /// `codes`, which have no clear code, and the end code as bytes.
    package static func packed(_ codes: [Int]) -> [UInt8] {
        var (bytes, bits, bitCount) = ([UInt8](), 0, 0)
        for (index, code) in (codes + [257]).enumerated() {
            bits |= code << bitCount
            bitCount += min(12, Int.bitWidth - (257 + index).leadingZeroBitCount)
            while bitCount >= 8 {
                bytes.append(UInt8(truncatingIfNeeded: bits))
                (bits, bitCount) = (bits >> 8, bitCount - 8)
            }
        }
        return bitCount > 0 ? bytes + [UInt8(bits)] : bytes
    }

    private static func wrapped(_ codes: [UInt8]) -> [UInt8] {
        var message: [UInt8] = [[9, 0x82, 0xa4], Array("Algo".utf8), [0, 0xa3], Array("Buf".utf8), [0xdb]].flatMap {
            $0
        }
        message.append(bigEndian: UInt32(codes.count))
        return message + codes
    }
}
