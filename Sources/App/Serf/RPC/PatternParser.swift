/// Turns the common part of Go's regular expressions into steps, and refuses the other parts.
struct PatternParser {
    private typealias Ranges = [ClosedRange<Unicode.Scalar>]

    private static let classes: [Unicode.Scalar: Ranges] = [
        "d": ["0"..."9"], "w": ["0"..."9", "A"..."Z", "a"..."z", "_"..."_"],
        "s": ["\t"..."\n", "\u{c}"..."\r", " "..." "],
    ]
    private static let negatedClasses: [Unicode.Scalar: Unicode.Scalar] = ["D": "d", "W": "w", "S": "s"]

    private var rest: ArraySlice<Unicode.Scalar>

    static func steps(of text: String) throws(RPCRefusal) -> [Pattern.Step] {
        var parser = Self(rest: ArraySlice(text.unicodeScalars))
        let steps = try parser.alternatives(depth: 0)
        guard parser.rest.isEmpty else { throw fault("unexpected )") }
        return steps
    }

    static func fault(_ reason: String) -> RPCRefusal { RPCRefusal("Failed to compile regex: \(reason)") }

    private mutating func alternatives(depth: Int) throws(RPCRefusal) -> [Pattern.Step] {
        guard depth <= Pattern.maxDepth else { throw Self.fault("too many nested groups") }
        var steps = try sequence(depth: depth)
        while take("|") {
            let other = try sequence(depth: depth)
            steps.append(.jump(other.count + 1))
            steps = [.fork(steps.count + 1)] + steps + other
            try check(stepCount: steps.count)
        }
        return steps
    }

    private mutating func sequence(depth: Int) throws(RPCRefusal) -> [Pattern.Step] {
        var steps: [Pattern.Step] = []
        while let next = rest.first, next != "|", next != ")" {
            let atom = try atom(depth: depth)
            let (least, most) = try repetition()
            // A lazy repetition matches the same texts.
            _ = take("?")
            try check(stepCount: atom.count * (most ?? least))
            for _ in 0..<least { steps += atom }
            if let most {
                for _ in least..<most { steps += [.fork(atom.count + 1)] + atom }
            } else {
                steps += [.fork(atom.count + 2)] + atom
                steps.append(.jump(-atom.count - 1))
            }
            try check(stepCount: steps.count)
        }
        return steps
    }

    private mutating func atom(depth: Int) throws(RPCRefusal) -> [Pattern.Step] {
        if take("(?:") || take("(") {
            let steps = try alternatives(depth: depth + 1)
            guard take(")") else { throw Self.fault("missing )") }
            return steps
        }
        if take("^") { return [.start] }
        if take("$") { return [.end] }
        if take(".") { return [.character(["\n"..."\n"], isNegated: true)] }
        if take("[") { return [try bracket()] }
        if take("*") || take("+") || take("?") || take("{") { throw Self.fault("misplaced *, +, ? or {") }
        if let name = escape(in: Self.negatedClasses) { return [.character(Self.classes[name] ?? [], isNegated: true)] }
        if let ranges = escape(in: Self.classes) { return [.character(ranges)] }
        let scalar = try literal()
        return [.character([scalar...scalar])]
    }

    private mutating func repetition() throws(RPCRefusal) -> (least: Int, most: Int?) {
        if take("*") { return (0, nil) }
        if take("+") { return (1, nil) }
        if take("?") { return (0, 1) }
        guard take("{") else { return (1, 1) }
        let least = number()
        let most = take(",") ? number() : least
        guard let least, least <= most ?? least, take("}") else { throw Self.fault("invalid repeat count") }
        return (least, most)
    }

    private mutating func bracket() throws(RPCRefusal) -> Pattern.Step {
        let isNegated = take("^")
        var ranges: Ranges = []
        repeat {
            guard !take("[:") else { throw Self.fault("named classes are not supported") }
            if let known = escape(in: Self.classes) {
                ranges += known
                continue
            }
            let low = try literal()
            let high = !rest.starts(with: "-]".unicodeScalars) && take("-") ? try literal() : low
            guard low <= high else { throw Self.fault("invalid range") }
            ranges.append(low...high)
        } while !take("]")
        return .character(ranges, isNegated: isNegated)
    }

    private mutating func literal() throws(RPCRefusal) -> Unicode.Scalar {
        let isEscaped = take("\\")
        guard let scalar = rest.popFirst() else { throw Self.fault("unexpected end") }
        if isEscaped, Character(scalar).isLetter || Character(scalar).isNumber {
            throw Self.fault("unsupported escape")
        }
        return scalar
    }

    private mutating func escape<Value>(in table: [Unicode.Scalar: Value]) -> Value? {
        guard rest.first == "\\", let value = rest.dropFirst().first.flatMap({ table[$0] }) else { return nil }
        rest.removeFirst(2)
        return value
    }

    private mutating func number() -> Int? {
        let digits = rest.prefix(3).prefix { $0 >= "0" && $0 <= "9" }
        rest.removeFirst(digits.count)
        return Int(String(String.UnicodeScalarView(digits)))
    }

    private mutating func take(_ text: String) -> Bool {
        guard rest.starts(with: text.unicodeScalars) else { return false }
        rest.removeFirst(text.unicodeScalars.count)
        return true
    }

    private func check(stepCount: Int) throws(RPCRefusal) {
        guard stepCount <= Pattern.maxStepCount else { throw Self.fault("the expression is too large") }
    }
}
