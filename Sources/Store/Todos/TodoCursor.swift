/// The place where a page of the list ended. The next page begins after it.
package struct TodoCursor: Hashable, Sendable {
    /// When the last todo of the page was created, in milliseconds since 1970.
    package let createdAtMilliseconds: Int64
    /// The id of that todo in this database.
    package let id: Int64

    /// Creates a cursor.
    package init(createdAtMilliseconds: Int64, id: Int64) {
        self.createdAtMilliseconds = createdAtMilliseconds
        self.id = id
    }
}
