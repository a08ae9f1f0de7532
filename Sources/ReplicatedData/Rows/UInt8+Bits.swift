extension UInt8 {
    /// A byte of flags, from the lowest bit on.
    package init(bits: Bool...) { self = bits.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) } }
}
