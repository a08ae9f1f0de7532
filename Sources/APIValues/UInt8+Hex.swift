extension UInt8 {
    /// The value of this byte as a hexadecimal digit, in any case.
    package var hexDigit: UInt8? { Character(Unicode.Scalar(self)).hexDigitValue.map(UInt8.init) }
}
