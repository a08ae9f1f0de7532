internal import ACSStore

/// The functions of the store that the REST API uses. A call that changes a todo returns when the change is durable.
///
/// This is a protocol only for the tests, which count the reads of a list and make them fail. A node uses `NodeParts`.
/// Errors are `StoreError`s; `Problem.init(failure:)` gives the answer to each.
protocol TodoService: Sendable {
    func todo(id: Int64) async throws -> Todo?
    func todo(externID: String) async throws -> Todo?
    /// Both texts must be within the limits of the API.
    func create(externID: String, text: String, isCompleted: Bool) async throws -> CreateOutcome
    /// Changes the values that are not `nil`. Returns `nil` if there is no such todo. Throws `refused` if the todo does
    /// not meet `condition` at that moment, and `unlike` if `condition` has other fixed members.
    func update(
        _ address: TodoAddress, text: String?, isCompleted: Bool?, if condition: TodoCondition?
    ) async throws -> Todo?
    /// Returns `false` if there is no such todo. `condition` works as in `update`.
    func delete(_ address: TodoAddress, if condition: TodoCondition?) async throws -> Bool
    /// Up to `limit` todos that come after `cursor`: newest `created_at` first, then as `scope` says; only
    /// completed or only open ones if `isCompleted` is given.
    func page(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?) async throws -> [Todo]
    var scope: TodoScope { get }

    /// Names the current state of the list on this node. It changes with every change of the list. A list that is read
    /// later has at least that state. Printable ASCII without quotes. Cheap.
    var version: String { get }
}
