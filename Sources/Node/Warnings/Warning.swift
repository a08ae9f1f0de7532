/// A trouble that an operator should know of. It lasts as long as its cause. See DESIGN.md, "Warnings".
package struct Warning: Sendable, Equatable {
    /// The raw value of a `WarningKind`. A member of a later release may announce others.
    package let kind: String
    /// One or more whole sentences for people.
    package let message: String
}

extension Warning {
    /// `sentence` lacks its full stop.
    init(_ kind: WarningKind, _ sentence: String) {
        self.init(kind: kind.rawValue, message: sentence + ".")
    }

    init(_ kind: WarningKind, waitingFor need: String) {
        self.init(kind, "This node waits for \(need)")
    }

    /// The most names in one message, and the most warnings of one kind.
    static let maxCount: Int = 20

    /// `a, b and 3 more`; `nil` if there are none.
    static func list(_ names: [String], separator: String = ", ") -> String? {
        guard !names.isEmpty else { return nil }
        let more: String = names.count > maxCount ? " and \(names.count - maxCount) more" : ""
        return names.prefix(maxCount).joined(separator: separator) + more
    }

    /// `1 row`, `2 rows`.
    static func count(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
}
