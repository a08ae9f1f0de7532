internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSREST
internal import AutoClusterSyncNode
internal import ServiceLifecycle
internal import Transport

/// Runs the node once the listeners have their ports, and connects it to metrics and events.
struct NodeService: Service {
    let settings: Settings
    let parts: NodeParts
    /// The listeners, REST first. The node binds no transport and creates no file before each has its port, or waits for its address.
    let listeners: [ListeningPort]
    /// Those of the API.
    let hooks: NodeHooks

    func run() async throws {
        var ports: [UInt16] = []
        for listener in listeners {
            guard let port = await listener.port() else { return }
            ports.append(port)
        }
        var hooks = hooks
        hooks.isStopping = { [parts] in parts.isStopping }
        hooks.tags = { [ports] in tags(at: $0, httpPort: ports[0]) }
        try await parts.node.run(with: hooks)
    }

    /// If the API listens on all interfaces, its URL has the address that the node announces to the cluster.
    private func tags(at announced: PeerAddress, httpPort: UInt16) -> [String: String] {
        let http = settings.http
        var tags: [String: String] = [:]
        if settings.rpc != nil { tags[MemberTags.Key.rpc] = "on" }
        tags[MemberTags.Key.http] =
            ["0.0.0.0", "::"].contains(http.host)
            ? http.url(announced.with(port: httpPort)) : http.url(HostAndPort(host: http.host, port: httpPort))
        return tags
    }
}
