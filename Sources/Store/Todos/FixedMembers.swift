/// The members of a todo that no write can change, as far as a client names them. A client that sends
/// back a whole todo sends them too.
package struct FixedMembers: Hashable, Sendable {
    /// The id in this database.
    package var id: Int64?
    /// Compared byte for byte.
    package var externID: String?
    /// Milliseconds since 1970.
    package var createdAtMilliseconds: Int64?

    /// By default no member is named.
    package init(id: Int64? = nil, externID: String? = nil, createdAtMilliseconds: Int64? = nil) {
        self.id = id
        self.externID = externID
        self.createdAtMilliseconds = createdAtMilliseconds
    }

    /// Whether `todo` has the same value in every member that is named.
    package func agree(with todo: Todo) -> Bool {
        (id ?? todo.id) == todo.id
            && externID.map { $0.utf8.elementsEqual(todo.externID.utf8) } ?? true
            && (createdAtMilliseconds ?? todo.createdAtMilliseconds) == todo.createdAtMilliseconds
    }
}
