internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport

/// The calls of `Node` for todos. This is a protocol only for the tests of the server, which count reads and make them fail.
protocol TodoService: Sendable {
    func todo(_ address: TodoAddress) async throws -> Todo?
    func write(_ write: TodoWrite) async throws -> TodoOutcome
    func page(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?, ties: TodoCursor.Ties) async throws -> [Todo]
    var nodeID: NodeID { get }
    var fingerprint: String { get }
}

extension Node: TodoService {}
