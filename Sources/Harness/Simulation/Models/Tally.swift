internal import ACSReplicatedData
internal import Transport

/// What a client's write does to the counter and the set of a record.
struct Tally: Sendable {
    static let elements: [String] = ["a", "b", "c"]

    /// No two requests have the same amount.
    let amount: Int64
    /// The write sets the counter to the amount, instead of adding it.
    private(set) var isAssignment: Bool = false
    /// A create is a `PATCH` with `?create=true`.
    private(set) var isUpsert: Bool = false
    private(set) var tag: (element: String, isAdded: Bool)?

    /// An increment, and perhaps a change of the set.
    init(amount: Int64, tag: (element: String, isAdded: Bool)? = nil) {
        self.amount = amount
        self.tag = tag
    }

    mutating func vary(using generator: inout SeededGenerator) {
        isAssignment = Int.random(in: 0..<4, using: &generator) == 0
        isUpsert = Bool.random(using: &generator)
        tag = Self.elements.randomElement(using: &generator).map { ($0, Bool.random(using: &generator)) }
    }

    /// Adds an element that no other write adds, or removes one that the client has just read.
    mutating func pass(through shown: [String], using generator: inout SeededGenerator) {
        let leaving: String? = Bool.random(using: &generator) ? shown.randomElement(using: &generator) : nil
        tag = leaving.map { ($0, false) } ?? ("e\(amount)", true)
    }

    func add(to changes: inout FieldChanges) {
        if isAssignment {
            changes.values.append((Things.count, FieldValue(.integer(amount))))
        } else {
            changes.operations.append((Things.count, .add(amount, within: .min ... .max)))
        }
        guard let tag else { return }
        let (named, none): (StringSet, StringSet) = (StringSet([tag.element]), StringSet())
        changes.operations.append(
            (Things.tags, .edit(adding: tag.isAdded ? named : none, removing: tag.isAdded ? none : named)))
    }
}
