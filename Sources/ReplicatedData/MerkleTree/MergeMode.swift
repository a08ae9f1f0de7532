/// What a store may assume of the rows of a merge. The resulting rows are the same in each mode.
package enum MergeMode: Hashable, Sendable {
    case ordinary
    /// See `StoreQuestion.bulkLoad`.
    case bulkLoad
    /// See `StoreQuestion.backfill`.
    case backfill(isLast: Bool)
}
