/// How a request names a todo.
package enum TodoAddress: Sendable {
    /// The id in this database.
    case id(Int64)
    /// The id that a client has given, compared byte for byte. It names the same todo on every node.
    case externID(String)
}
