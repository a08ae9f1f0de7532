internal import Foundation
package import NIOCore

/// What the settings let other machines do.
extension Settings {
    /// Whether todos and collections without `access` need an API token, which the node may not have.
    package var dataNeedsToken: Bool {
        http.tokens != nil || (http.jwt != nil || !http.roles.isEmpty) && !isOpenOnPurpose
    }

    /// Whether one client may reach several nodes; `nil`: it may if its request has come through a proxy.
    package var isBalanced: Bool? { http.isBalanced ?? (cluster == nil ? false : nil) }

    /// The clients that the node refuses unless the file has a further line, each with that line.
    package var cutOffs: [ConfigurationFault] {
        var found: [ConfigurationFault] = []
        func add(_ key: String, _ message: String) {
            found.append(ConfigurationFault(location: "node.http.\(key)", message: message))
        }
        let hasPublicPage: Bool = http.origins.contains { $0.hasPrefix("https:") }
        let hasProxy: Bool = !http.hosts.isEmpty || !http.basePath.isEmpty || http.isBalanced == true || hasPublicPage
        if http.tokens == nil, http.tls?.clientCA == nil, http.allowsOpen == nil, !http.isLoopback || hasProxy {
            add(
                "allow_open",
                "other machines are refused without a token. Set node.http.tokens_file for them, or add "
                    + "'allow_open: true' below node.http to serve them without one, or 'allow_open: false' if there are none"
            )
        }
        if http.hasCredentials, http.tls == nil, http.clearNetworks == nil, !http.isLoopback {
            add(
                "allow_clear",
                "tokens and JWTs from other machines are refused without TLS. Set node.http.tls, or add the networks that "
                    + "need none below node.http, as in 'allow_clear: [10.0.0.0/24]' or 'allow_clear: true', or "
                    + "'allow_clear: false' if there are no such clients")
        }
        if http.tokens == nil, dataNeedsToken {
            add(
                "token",
                "beside JWTs or roles, todos and collections without access are refused without an API token. Set "
                    + "node.http.token or tokens_file, or write only 'token: null' below node.http to leave them open")
        }
        return found
    }

    /// Any host on the way of a key set without TLS could replace it, and forge JWTs.
    var clearKeysFault: ConfigurationFault? {
        guard case .url(let url)? = http.jwt?.keys, !url.hasPrefix("https:") else { return nil }
        let host: String = URLComponents(string: url)?.host?.trimmingCharacters(in: ["[", "]"]) ?? ""
        let isLoopback: Bool = HostAndPort(host: host, port: 0).isLoopback
        guard !isLoopback, !http.allowsClear(try? SocketAddress(ipAddress: host, port: 0)) else { return nil }
        return ConfigurationFault(
            location: "node.http.jwt.jwks_url",
            message:
                "expected https, since a host on the way could forge JWTs. Without it, the URL needs an address that "
                + "node.http.allow_clear names, or 'allow_clear: true'")
    }
}

extension Settings.HTTP {
    /// Whether the file gives any client a token or a JWT to show.
    package var hasCredentials: Bool { tokens != nil || adminTokens != nil || !roles.isEmpty || jwt != nil }

    /// Whether the way to this address needs no TLS.
    package func allowsClear(_ address: SocketAddress?) -> Bool {
        clearNetworks?.contains { $0.contains(address) } == true
    }
}
