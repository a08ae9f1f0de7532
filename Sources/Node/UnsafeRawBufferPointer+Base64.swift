extension UnsafeRawBufferPointer {
    /// The bytes in Base64 with padding (RFC 4648 §4). Foundation would first copy them into a `Data`.
    var base64Text: String {
        let digits: StaticString = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
        let groupCount: Int = (count + 2) / 3
        func byte(_ index: Int) -> Int { index < count ? Int(self[index]) : 0 }
        return String(unsafeUninitializedCapacity: 4 * groupCount) { text in
            for group in 0..<groupCount {
                let start: Int = 3 * group
                let bits: Int = byte(start) << 16 | byte(start + 1) << 8 | byte(start + 2)
                for place in 0..<4 {
                    let digit: Int = (bits >> (18 - 6 * place)) & 63
                    text[4 * group + place] = start + place > count ? UInt8(ascii: "=") : digits.utf8Start[digit]
                }
            }
            return 4 * groupCount
        }
    }
}
