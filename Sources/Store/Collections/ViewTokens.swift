/// The tokens of a view's valid SQL, for facts that SQLite does not report, and for other forms of the SQL.
struct ViewTokens {
    /// `text` has the blanks and comments before the token. `word` is the token alone, in small letters.
    private typealias Token = (text: String, word: String)

    /// The most results of `arms`.
    static let maxArmCount: Int = 64

    /// Without a time among their arguments, these take the present one.
    private static let timeFunctions: Set<String> = ["date", "time", "datetime", "julianday", "unixepoch"]
    private static let movingWords: Set<String> = [
        "'now'", "'subsec'", "'subsecond'", "current_date", "current_time", "current_timestamp", "random", "randomblob",
    ]
    private static let conditionStarts: Set<String> = ["where", "on", "having"]
    private static let conditionEnds: Set<String> = ["select", "values", "join", ",", "group", "window", "order"]
    /// The words that can come right after a condition.
    private static let conditionFollowers: Set<String> = [
        ")", ",", "join", "inner", "cross", "left", "right", "full", "where", "group", "having", "window", "order",
        "limit",
        "union", "intersect", "except",
    ]
    /// These join without a written condition, or may give a condition another result each time.
    private static let unrepeatableWords: Set<String> = ["natural", "random", "randomblob"]
    /// A doubled quote reads as two tokens without a gap.
    private static let delimiters: [(start: String, end: String)] = [
        ("'", "'"), ("\"", "\""), ("`", "`"), ("[", "]"), ("--", "\n"), ("/*", "*/"),
    ]

    private var tokens: [Token] = []

    init(_ sql: String) {
        let bytes: [UInt8] = Array(sql.utf8)
        var (gapStart, start): (Int, Int) = (0, 0)
        while start < bytes.count {
            let end: Int = Self.endOfToken(in: bytes[start...])
            let word: String = String(decoding: bytes[start..<end], as: UTF8.self).lowercased()
            let isComment: Bool = word.utf8.starts(with: "--".utf8) || word.utf8.starts(with: "/*".utf8)
            if bytes[start] > UInt8(ascii: " "), !isComment {
                tokens.append((String(decoding: bytes[gapStart..<end], as: UTF8.self), word))
                gapStart = end
            }
            start = end
        }
    }

    /// See `ViewQuery`. The authorizer cannot tell `date('now')` from `date(due)`.
    var hasMovingValues: Bool {
        placesOutsideConditions.contains { index in
            let word: String = tokens[index].word
            let next: [String] = tokens[index...].dropFirst().prefix(3).map { $0.word }
            if word == "strftime" { return next.last == ")" }
            return Self.timeFunctions.contains(word) ? next.starts(with: ["(", ")"]) : Self.movingWords.contains(word)
        }
    }

    /// A condition chooses rows, and gives them no values.
    private var placesOutsideConditions: [Int] {
        var places: [Int] = []
        var isInCondition: Bool = false
        // The same, at each open parenthesis.
        var outer: [Bool] = []
        for (index, token) in tokens.enumerated() {
            if token.word == "(" { outer.append(isInCondition) }
            if token.word == ")" { isInCondition = outer.popLast() ?? false }
            if Self.conditionStarts.contains(token.word) { isInCondition = true }
            if Self.conditionEnds.contains(token.word) { isInCondition = outer.last ?? false }
            if !isInCondition { places.append(index) }
        }
        return places
    }

    /// The SQL with a copy of each condition that no index can serve, so that SQLite tests it on each row. Otherwise a
    /// damaged index could join the rows of others. `nil`: a condition cannot be repeated.
    var retesting: String? {
        guard !tokens.contains(where: { Self.unrepeatableWords.contains($0.word) }) else { return nil }
        var texts: [String] = tokens.map { $0.text }
        for start in tokens.indices where Self.conditionStarts.contains(tokens[start].word) {
            let end: Int = endOfCondition(after: start)
            let condition: String = tokens[(start + 1)..<end].map { $0.text }.joined()
            texts[start] += " ("
            texts[end - 1] += ") AND CASE WHEN \(condition) THEN 1 END "
        }
        // `USING` takes no further condition, so a join with one row has it. The bare name is the left side's column.
        for start in tokens.indices.dropFirst() where tokens[start].word == "using" {
            guard !numbersColumnsOfStar, let end = tokens[start...].firstIndex(where: { $0.word == ")" }) else {
                return nil
            }
            let right: String = tokens[start - 1].text
            let tests: [String] = tokens[(start + 1)..<end].dropFirst().filter { $0.word != "," }.map {
                "(\($0.text) = \(right).\($0.text) OR \(right).\($0.text) ISNULL)"
            }
            texts[end] +=
                " JOIN (SELECT 1 AS _using\(start)) ON CASE WHEN \(tests.joined(separator: " AND ")) THEN 1 END "
        }
        return texts.joined()
    }

    /// Whether the SQL may sort or group by the number of a column that a bare `*` selects. A further join would move it.
    private var numbersColumnsOfStar: Bool {
        let pairs: [(first: String, second: String)] = zip(tokens, tokens.dropFirst()).map { ($0.word, $1.word) }
        return pairs.contains { $0.second == "*" && ["select", "distinct", "all", ","].contains($0.first) }
            && pairs.drop { $0.first != "by" }.contains { ["by", ","].contains($0.first) && Int($0.second) != nil }
    }

    private func endOfCondition(after start: Int) -> Int {
        var depth: Int = 0
        for index in (start + 1)..<tokens.count {
            let word: String = tokens[index].word
            if depth == 0, Self.conditionFollowers.contains(word), tokens[index - 1].word != "." { return index }
            if word == "(" { depth += 1 }
            if word == ")" { depth -= 1 }
        }
        return tokens.count
    }

    /// The SQL with its compound SELECTs cut off behind one of their arms, in each combination. `constant` replaces each
    /// NULL, TRUE and FALSE that begins a column.
    func arms(constant: String) -> [String] {
        // For the text within one pair of parentheses: the forms that were cut off, and those that go on.
        var (cut, whole): ([String], [String]) = ([], [""])
        var outer: [(cut: [String], whole: [String])] = []
        var previous: String = ""
        func append(_ text: String) { for index in whole.indices { whole[index] += text } }
        for (text, word) in tokens {
            if ["union", "intersect", "except"].contains(word) { cut += whole.prefix(Self.maxArmCount - cut.count) }
            if word == ")", !outer.isEmpty {
                let inner: [String] = cut + whole
                (cut, whole) = outer.removeLast()
                if inner.count == 1 {
                    append(inner[0])
                } else {
                    let count: Int = min(whole.count * inner.count, Self.maxArmCount)
                    whole = (0..<count).map { whole[$0 / inner.count] + inner[$0 % inner.count] }
                }
            }
            let beginsColumn: Bool = ["select", "distinct", ","].contains(previous)
            append(beginsColumn && ["null", "true", "false"].contains(word) ? constant : text)
            if word == "(" {
                outer.append((cut, whole))
                (cut, whole) = ([], [""])
            }
            previous = word
        }
        return Array((cut + whole).prefix(Self.maxArmCount))
    }

    private static func endOfToken(in rest: ArraySlice<UInt8>) -> Int {
        guard let (start, end) = delimiters.first(where: { rest.starts(with: $0.start.utf8) }) else {
            return max(rest.prefix(while: isOfWord).endIndex, rest.startIndex + 1)
        }
        let place: Int? = rest.indices.dropFirst(start.utf8.count).first { rest[$0...].starts(with: end.utf8) }
        return place.map { $0 + end.utf8.count } ?? rest.endIndex
    }

    private static func isOfWord(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", "_", "$": true
        default: byte >= 0x80
        }
    }
}
