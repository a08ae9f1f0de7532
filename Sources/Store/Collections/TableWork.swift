/// What the writer still has to do for the tables of collections, in parts.
struct TableWork: Equatable, Sendable {
    /// See `Store.waitingEditCount`.
    var editCount: Int = 0
    /// Other programs have written to the tables of collections while records were not admitted.
    var hasUnadmittedEdits: Bool = false
    /// Whether a search index is not complete, or a table is to be built anew.
    var hasBuilds: Bool = false

    /// Whether the upkeep has something to do.
    var isDue: Bool { editCount > 0 || hasBuilds }
}
