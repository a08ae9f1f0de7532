/// What the writer still has to do for the tables of collections, in parts.
struct TableWork: Equatable, Sendable {
    /// See `Store.waitingEditCount`.
    var editCount: Int = 0
    /// How far this process has advanced the start of `EditLog.rowids`. A rowid cannot mark a place,
    /// since `VACUUM` may change them.
    var takenLength: Int = 0
    /// Whether a search index is not complete, or a table is to be built anew.
    var hasBuilds: Bool = false

    /// See `WriterCore.markEdits`.
    func hasEdits(before mark: Int) -> Bool { editCount > 0 && takenLength < mark }

    /// Whether the upkeep has something to do.
    var isDue: Bool { editCount > 0 || hasBuilds }
}
