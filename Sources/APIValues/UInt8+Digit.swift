extension UInt8 {
    /// Whether this is one of the ten digits of ASCII.
    package var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }
}
