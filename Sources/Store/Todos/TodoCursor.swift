/// The place where a page of the list ended. The next page begins after it.
package struct TodoCursor: Hashable, Sendable {
    /// The descending order of todos with one `created_at`.
    package enum Ties: Sendable {
        /// An index has this order. It differs from node to node.
        case byID
        /// By bytes. SQLite sorts the todos of each moment.
        case byExternID
    }

    /// When the last todo of the page was created, in milliseconds since 1970.
    package let createdAtMilliseconds: Int64
    /// The id of that todo in this database, for `Ties.byID`.
    package let id: Int64
    /// Its `extern_id`, for `Ties.byExternID`.
    package let externID: String

    package init(createdAtMilliseconds: Int64, id: Int64, externID: String = "") {
        self.createdAtMilliseconds = createdAtMilliseconds
        self.id = id
        self.externID = externID
    }
}
