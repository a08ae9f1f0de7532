extension Int64 {
    /// A JSON number that is whole, in any spelling: JSON Schema takes `5.0` and `5e2` for integers. No digit is rounded.
    package init?(jsonNumber text: String) {
        if let plain = Int64(text) {
            self = plain
            return
        }
        // A body may hold megabytes of digits, and work on characters is many times slower.
        let parts: [ArraySlice<UInt8>] = Array(text.utf8).split(maxSplits: 1) { $0 | 0x20 == UInt8(ascii: "e") }
        guard let mantissa = parts.first,
            let exponent = parts.count > 1 ? Int16(String(decoding: parts[1], as: UTF8.self)) : 0
        else { return nil }
        let all: [UInt8] = mantissa.filter(\.isDigit)
        guard let last = all.lastIndex(where: { $0 != UInt8(ascii: "0") }) else {
            self = 0
            return
        }
        let fractionCount: Int = mantissa.drop { $0 != UInt8(ascii: ".") }.dropFirst().count
        let shift: Int = Int(exponent) - fractionCount + all.count - last - 1
        guard (0..<19).contains(shift) else { return nil }
        let sign: String = mantissa.first == UInt8(ascii: "-") ? "-" : ""
        self.init(sign + String(decoding: all[...last], as: UTF8.self) + String(repeating: "0", count: shift))
    }
}
