/// What replication knows of a row besides its bytes, whatever the row's kind.
package struct RowHeader: Hashable, Sendable {
    /// Two rows with one key are versions of one record.
    package let key: RowKey
    /// The stamp of the create or the delete.
    package let presenceStamp: Stamp
    /// Whether the row is a tombstone.
    package let isDeleted: Bool
    /// The greatest stamp in the row.
    package let latestStamp: Stamp
}
