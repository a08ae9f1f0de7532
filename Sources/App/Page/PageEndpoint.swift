internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// Serves `LivePage` with the state for its first paint.
struct PageEndpoint: Sendable {
    /// Made at the first request.
    private static let page = LivePage()
    private static let todoCount = 50

    let parts: NodeParts
    let health: HealthEndpoints
    /// A browser cannot send a token for the page itself. So the page is open then, and has no state.
    let wantsToken: Bool

    var endpoint: Endpoint {
        var operation = Operation.page
        operation.isOpen = wantsToken
        return Endpoint(operation) { _ in
            Self.page.response(state: wantsToken ? ByteBuffer(staticString: "null") : await state())
        }
    }

    private func state() async -> ByteBuffer {
        // The page asks for the todos again, and shows a failure then.
        let ties: TodoCursor.Ties = parts.node.configuration.http.isBalanced ? .byExternID : .byID
        let todos =
            parts.isServing
            ? try? await parts.node.page(after: nil, limit: Self.todoCount, isCompleted: nil, ties: ties) : nil
        let (info, rates) = await health.state
        var state = ByteBuffer()
        state.writeJSON([
            "info": info, "rates": rates,
            "todos": todos.map { .array($0.map(\.json)) } ?? .null,
        ])
        return state
    }
}
