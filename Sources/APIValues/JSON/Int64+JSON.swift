extension Int64 {
    /// A JSON number that is whole, in any spelling: JSON Schema takes `5.0` and `5e2` for integers. No digit is rounded.
    package init?(jsonNumber text: String) {
        if let plain = Int64(text) {
            self = plain
            return
        }
        let parts = text.lowercased().split(separator: "e")
        guard let mantissa = parts.first, let exponent = parts.count > 1 ? Int16(parts[1]) : 0 else { return nil }
        var digits = mantissa.filter(\.isNumber)[...]
        var shift = Int(exponent) - mantissa.drop { $0 != "." }.dropFirst().count
        while digits.last == "0" { (digits, shift) = (digits.dropLast(), shift + 1) }
        guard digits.isEmpty || (0..<19).contains(shift) else { return nil }
        let sign = mantissa.first == "-" ? "-" : ""
        self.init(digits.isEmpty ? "0" : sign + digits + String(repeating: "0", count: shift))
    }
}
