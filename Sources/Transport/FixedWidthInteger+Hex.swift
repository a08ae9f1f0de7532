extension FixedWidthInteger where Self: UnsignedInteger {
    /// Two hexadecimal digits for each byte of the type, in lower case.
    package var hexText: String {
        let digits = String(self, radix: 16)
        return String(repeating: "0", count: Self.bitWidth / 4 - digits.utf8.count) + digits
    }
}

extension String {
    /// The text whose bytes of UTF-8 have these hexadecimal digits; `nil` if there is none.
    package init?(hexText: some StringProtocol) {
        let digits: [Character] = Array(hexText)
        guard digits.count.isMultiple(of: 2), digits.allSatisfy({ $0.isASCII && $0.isHexDigit }) else { return nil }
        let bytes: [UInt8] = stride(from: 0, to: digits.count, by: 2).compactMap {
            UInt8(String(digits[$0...($0 + 1)]), radix: 16)
        }
        self.init(validating: bytes, as: UTF8.self)
    }

    /// The hexadecimal digits of the bytes of UTF-8.
    package var hexText: String { utf8.map(\.hexText).joined() }
}
