extension Double {
    /// The number with three significant digits; a large one is rounded to a whole number.
    package var short: String {
        if self == 0 { return "0" }
        var value = abs(self)
        var decimals = 2
        while value < 1, decimals < 6 {
            value *= 10
            decimals += 1
        }
        while value >= 10, decimals > 0 {
            value /= 10
            decimals -= 1
        }
        return fixed(decimals)
    }

    /// The number with this many decimals, the same on every machine.
    package func fixed(_ decimals: Int) -> String {
        let scale = (0..<decimals).reduce(1.0) { value, _ in value * 10 }
        let scaled = (abs(self) * scale).rounded()
        guard scaled < 1e15 else { return "\(self)" }
        let whole = Int(scaled)
        let sign = self < 0 && whole > 0 ? "-" : ""
        guard decimals > 0 else { return "\(sign)\(whole)" }
        let digits = String(whole % Int(scale))
        let zeros = String(repeating: "0", count: decimals - digits.count)
        return "\(sign)\(whole / Int(scale)).\(zeros)\(digits)"
    }

    /// The number with three significant digits, and commas between thousands: 1,810,000.
    package var grouped: String {
        guard (1_000..<1e15).contains(self) else { return short }
        var step = 1.0
        while self / step >= 1_000 { step *= 10 }
        let digits = String(Int((self / step).rounded() * step))
        return digits.enumerated().map { index, digit in
            index > 0 && (digits.count - index).isMultiple(of: 3) ? ",\(digit)" : "\(digit)"
        }.joined()
    }

    /// The number for an axis, with an SI prefix and without final zeros: 0.1, 16, 2.5k, 10M.
    package var compact: String {
        let (scale, prefix) = [(1e9, "G"), (1e6, "M"), (1e3, "k")].first { abs(self) >= $0.0 } ?? (1, "")
        var digits = (self / scale).short
        while digits.contains("."), digits.last == "0" || digits.last == "." { digits.removeLast() }
        return digits + prefix
    }
}
