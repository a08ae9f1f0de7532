internal import ACSReplicatedData

/// What the collection's indexes can do for a query.
extension RecordQuery {
    /// A declared index has at most so many columns.
    private static let maxIndexWidth: Int = 8

    private var equalColumns: [Column] { conditions.filter(\.test.isEquality).map(\.column).distinct }

    /// The columns with a condition that is a range of an index, or several.
    private var rangeColumns: [Column] {
        conditions.filter {
            switch $0.test {
            case .compare(.notEqual, _): false
            case .compare, .oneOf, .startsWith, .isNull: !$0.test.isEquality
            default: false
            }
        }
        .map(\.column)
    }

    private var totalledColumns: [Column]? { totals.map { ($0.groups + $0.aggregates).compactMap(\.source) } }

    /// Whether some index has these columns, and all that the query selects or sorts by.
    func isCovered(reading read: [Column]) -> Bool {
        let needed: [Column] = conditions.map(\.column) + (totalledColumns ?? read + order.map(\.column))
        return words.isEmpty && alternatives.isEmpty
            && layout.allIndexes.contains { index in needed.allSatisfy { $0 == .id || index.contains($0) } }
    }

    /// Whether some index has exactly the matching records, in the query's order. SQLite then sorts nothing.
    var isInIndexOrder: Bool {
        let (equal, keys): ([Column], [SortKey]) = (equalColumns, sortKeys)
        guard words.isEmpty, alternatives.isEmpty, keys.allSatisfy({ $0.isDescending == keys[0].isDescending }),
            conditions.allSatisfy({ $0.test.isEquality || $0.column == keys[0].column })
        else { return false }
        func serves(_ index: [Column]) -> Bool {
            // Each index ends with the id.
            equal.count + keys.count <= index.count + 1 && index.prefix(equal.count).allSatisfy(equal.contains)
                && zip(keys, equal.count...).allSatisfy { $0.column == ($1 < index.count ? index[$1] : Column.id) }
        }
        return layout.allIndexes.contains(where: serves) || serves([])
    }

    /// The conditions by which an index finds the records, if one is a range and another index has the order. SQLite then
    /// prefers that order, and looks up each row in it however few lie in the range.
    var rangeBesideOrder: [Condition]? {
        func isRange(_ condition: Condition) -> Bool {
            switch condition.test {
            case .compare(.equal, _), .compare(.notEqual, _): false
            case .compare, .startsWith: true
            default: false
            }
        }
        guard conditions.contains(where: isRange), !isComputed else { return nil }
        let equal: [Column] = equalColumns
        var ordered: RecordQuery = self
        ordered.conditions = conditions.filter(\.test.isEquality)
        guard ordered.isInIndexOrder || ordered.descendingIndexKey != nil else { return nil }
        for index in layout.allIndexes {
            let prefix: ArraySlice<Column> = index.prefix(while: equal.contains)
            guard let column = index.dropFirst(prefix.count).first, column != sortKeys[0].column else { continue }
            let range: [Condition] = conditions.filter { $0.column == column && isRange($0) }
            if !range.isEmpty { return ordered.conditions.filter { prefix.contains($0.column) } + range }
        }
        return nil
    }

    /// An order in which the best index has the matching records, so that no page has to sort them all. Empty if no index
    /// serves a condition.
    package var cheapestOrder: [SortKey] {
        let (equal, ranged): ([Column], [Column]) = (equalColumns, rangeColumns)
        var best: (score: Int, rest: ArraySlice<Column>) = (0, [])
        for index in layout.allIndexes {
            let rest: ArraySlice<Column> = index.drop(while: equal.contains)
            let score: Int = 2 * (index.count - rest.count) + (rest.first.map(ranged.contains) == true ? 1 : 0)
            if score > best.score { best = (score, rest) }
        }
        return best.rest.map { ($0, false) }
    }

    /// The only key before `id`, if it descends and an index has it after the columns with equal values.
    var descendingIndexKey: Column? {
        guard let (key, isDescending) = order.first, isDescending, sortKeys.count == 2 else { return nil }
        let equal: [Column] = equalColumns.filter { $0 != key }
        return layout.allIndexes.contains { $0.last == key && $0.dropLast().allSatisfy(equal.contains) } ? key : nil
    }

    /// An index that would serve the query, and that the table lacks. It has the columns with equal values, and then the
    /// order or one range. For totals it has all that they read, since a look-up of each row is slower than a scan.
    private var missingIndex: [Column]? {
        let (equal, range): ([Column], [Column]) = (equalColumns, Array(rangeColumns.prefix(1)))
        let groups: [Column]? = totals?.groups.compactMap { $0.source == $0.column ? $0.source : nil }
        let sorted: [Column] = Array((groups ?? order.map(\.column)).prefix { $0 != .id })
        let keys: [Column] = (equal + (sorted.isEmpty || totals != nil && !range.isEmpty ? range : sorted)).distinct
        let all: [Column] = (keys + (totalledColumns.map { $0 + conditions.map(\.column) } ?? [])).distinct
            .filter { $0 != .id }
        let exists: Bool = layout.allIndexes.contains { index in
            all.allSatisfy(index.contains) && index.prefix(equal.count).allSatisfy(equal.contains)
                && (index + [.id]).dropFirst(equal.count).starts(with: keys.dropFirst(equal.count))
        }
        return exists || keys.allSatisfy { $0 == .id } || all.count > Self.maxIndexWidth ? nil : all
    }

    /// What a client or the operator can do if the query takes too long.
    package var advice: String {
        if avoidsIndexes { return "write the joins of the view with ON, and use no random numbers" }
        guard layout.view == nil else { return "narrow it by a condition, or declare indexes for the SQL of the view" }
        if !layout.hasSearchIndex, SearchWord.indexQuery(for: words) != nil { return "declare search: true" }
        if let index = missingIndex { return "declare indexes: [[\(index.map(\.name).joined(separator: ", "))]]" }
        return "narrow it by a condition that an index can serve"
    }
}

extension [CollectionLayout.Column] {
    /// The first of each.
    var distinct: Self { count < 2 ? self : indices.filter { !self[..<$0].contains(self[$0]) }.map { self[$0] } }
}
