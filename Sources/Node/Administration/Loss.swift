/// Data that an operator's command would lose.
package struct Loss: Hashable, Sendable {
    /// The raw values are those of the REST API.
    package enum Cause: String, CaseIterable, Sendable {
        /// A replica could not be asked, and may have writes that the command would end.
        case absentReplicas = "absent_replicas"
        /// An import would delete over half of a collection.
        case mostRecords = "most_records"
        /// The history cannot hold the versions that the command would replace.
        case beyondHistory = "beyond_history"
        /// An import would leave values of its file out.
        case omittedValues = "omitted_values"
        /// An import would add rows without ids to a collection that may have them already.
        case doubledRows = "doubled_rows"
        /// A changed declaration would lose stored values.
        case declaration
    }

    package let cause: Cause
    /// For people: clauses without a full stop, which name what goes.
    package let message: String

    package init(_ cause: Cause, _ message: String) { (self.cause, self.message) = (cause, message) }

    /// `names` is the result of `Node.catchUp`, and `effect` a clause. Empty without names.
    package static func ofAbsent(_ names: [String], _ effect: String) -> [Loss] {
        guard !names.isEmpty else { return [] }
        return [Loss(.absentReplicas, "the node could not ask \(names.joined(separator: ", ")): \(effect)")]
    }
}
