/// The keys that a declaration may have. The reader takes no others, and `DeclarationEffects` switches over each list. So a
/// new key compiles only once it says what a change of it does.
package enum DeclarationKey {
    /// A key of a collection.
    package enum Collection: String, CaseIterable, Sendable {
        case fields, indexes, ttl
        case writeConcern = "write_concern"
        case history
        case historySize = "history_size"
        case access, owner, search, team, key, limits

        static let names: [String] = allCases.map(\.rawValue)
    }

    /// A key of a field.
    package enum Field: String, CaseIterable, Sendable {
        case type, required, `default`
        case minimumLength = "min_length"
        case maximumLength = "max_length"
        case `enum`, minimum, maximum
        case storedAs = "stored_as"
        case format, auto, write, references

        static let names: [String] = allCases.map(\.rawValue)
    }

    /// A key of `limits`.
    package enum Limit: String, CaseIterable, Sendable {
        case records
        case recordSize = "record_size"
        case writes

        static let names: [String] = allCases.map(\.rawValue)
    }

    /// A key of a view.
    package enum View: String, CaseIterable, Sendable {
        case sql, access, owner, team

        static let names: [String] = allCases.map(\.rawValue)
    }
}
