/// A client's regular expression, run as an automaton (Thompson 1968).
///
/// A match visits each step at most once for each character. The standard library's `Regex` backtracks, so `(a*)*b`
/// could occupy a thread for ever.
struct Pattern: Sendable {
    /// Offsets are relative to the step. The position after the last step is the match.
    enum Step: Sendable {
        case character([ClosedRange<Unicode.Scalar>], isNegated: Bool = false)
        /// Goes on both at the next step and at the offset.
        case fork(Int)
        case jump(Int)
        case start, end
    }

    static let maxBytes = 256
    static let maxStepCount = 512
    static let maxDepth = 16

    private let steps: [Step]
    private let ignoresCase: Bool

    /// Puts `^` and `$` around the text without a group, as an agent does. So `a|b` also matches `ax`.
    init(_ text: String) throws(RPCRefusal) {
        guard text.utf8.count <= Self.maxBytes else { throw PatternParser.fault("more than \(Self.maxBytes) bytes") }
        ignoresCase = text.hasPrefix("(?i)")
        steps = try PatternParser.steps(of: "^\(text.dropFirst(ignoresCase ? 4 : 0))$")
    }

    func matches(_ text: String) -> Bool {
        let scalars = Array(text.unicodeScalars)
        var visitedAt = [Int](repeating: -1, count: steps.count)
        var next: [Int] = []
        for position in 0...scalars.count {
            var pending = next + [0]
            next = []
            let forms = position < scalars.count ? forms(of: scalars[position]) : []
            while let index = pending.popLast() {
                guard index < steps.count else { return true }
                guard visitedAt[index] != position else { continue }
                visitedAt[index] = position
                switch steps[index] {
                case .character(let ranges, let isNegated):
                    if ranges.contains(where: { forms.contains(where: $0.contains) }) != isNegated {
                        next.append(index + 1)
                    }
                case .fork(let offset): pending += [index + 1, index + offset]
                case .jump(let offset): pending.append(index + offset)
                case .start: if position == 0 { pending.append(index + 1) }
                case .end: if position == scalars.count { pending.append(index + 1) }
                }
            }
        }
        return false
    }

    private func forms(of scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        guard ignoresCase, scalar.isASCII, scalar.properties.isAlphabetic else { return [scalar] }
        return [scalar, Unicode.Scalar(UInt8(ascii: scalar) ^ 0x20)]
    }
}
