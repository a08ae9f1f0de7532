internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST
internal import NIOCore

/// Serves `LivePage` with the state for its first paint.
struct PageEndpoint: Sendable {
    /// Made at the first request.
    private static let page = LivePage()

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
        let (info, rates) = await health.state
        var state = ByteBuffer()
        state.writeJSON(["info": info, "rates": rates])
        return state
    }
}
