extension BinaryInteger {
    /// The number with a noun whose plural ends in s: `1 todo`, `2 todos`.
    package func counted(_ noun: String) -> String { "\(self) \(noun)\(self == 1 ? "" : "s")" }
}
