internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
public import AutoClusterSyncNode
internal import HTTPTypes
public import Hummingbird
internal import Logging

extension RouterMethods {
    /// Adds the REST API of the node's collections (`/api`, `/events/{collection}`), `/health` and `/metrics`.
    ///
    /// Middleware that was added before this call runs first. Then the node's own settings apply: tokens, roles, host
    /// names and origins of `node.http`, and the `access` of each collection. Other machines need a token, unless
    /// `node.http.allow_open` is set. A rule by path cannot guard one collection, since a batch writes to any.
    ///
    /// Give the router the context ``AddressRequestContext``. Without addresses, each client counts as another machine.
    ///
    /// - Parameters:
    ///   - node: give it to the application as a service too.
    ///   - prefix: such as `/data`. Use it in place of a group with a path, since answers name their paths. Use it too
    ///     if the router has one of these paths already: Hummingbird ends the process at a second handler.
    ///   - hasTLS: the server speaks only TLS. Otherwise a token from another machine needs `node.http.allow_clear`.
    /// - Throws: a `NodeError` if a file of tokens cannot be read.
    public func addRoutes(of node: Node, at prefix: String = "", hasTLS: Bool = false) throws(NodeError) {
        let segments: [Substring] = prefix.split(separator: "/")
        let base: String = segments.map { "/\($0)" }.joined()
        guard segments.allSatisfy({ PercentEncoding.encode(String($0), keeping: "-._~") == $0 }) else {
            throw NodeError(.configuration, "expected a prefix of letters, digits, -, ., _, ~ and /")
        }
        let routes: NodeRoutes = try NodeRoutes(node, base: base, hasTLS: hasTLS)
        if !(Context.self is any RemoteAddressRequestContext.Type) {
            node.logger.warning(
                "The router's context has no addresses, so each client counts as another machine: use AddressRequestContext"
            )
        }
        let hasOrigins: Bool = !node.configuration.http.origins.isEmpty
        for (path, operations) in Dictionary(grouping: routes.operations, by: \.path).sorted(by: { $0.key < $1.key }) {
            let methods: [HTTPRequest.Method] = operations.map(\.method)
            let route: RouterPath = RouterPath(base + path)
            for method in methods + (methods.contains(.get) ? [.head] : []) + (hasOrigins ? [.options] : []) {
                on(route, method: method) { [depth = route.count] request, context in
                    guard context.endpointPath?.split(separator: "/").count ?? depth == depth else {
                        let detail: String = "the routes of the node are in a group with a path; use addRoutes(of:at:)"
                        return Problem(status: .internalServerError, detail: detail).response()
                    }
                    return try await routes.respond(to: request, context)
                }
            }
        }
    }
}
