/// Rows in key order.
package struct RowPage: Hashable, Sendable {
    /// At least one, unless the store has no further row.
    package var rows: [EncodedRow]
    /// No row comes after this page.
    package var isLast: Bool

    /// Creates a page.
    package init(rows: [EncodedRow], isLast: Bool) {
        self.rows = rows
        self.isLast = isLast
    }
}
