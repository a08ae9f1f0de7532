internal import ACSAPIValues
package import HTTPTypes
package import NIOCore

/// What the server asks of other machines. By default they need a token, and that counts only over TLS.
package struct NetworkPolicy: Sendable {
    /// What the server's port speaks.
    package enum TLS: Sendable {
        case none
        /// The port also takes clear requests, from the clients whose tokens are safe without TLS.
        case server
        /// Each client has shown a certificate.
        case mutual
    }

    package var tls: TLS = .none
    /// Other machines are served like this one.
    package var allowsOpen: Bool = false
    /// Whether the way from this address needs no TLS. The address is `nil` if the server does not tell it.
    package var allowsClear: @Sendable (SocketAddress?) -> Bool = { _ in false }

    package init() {}

    /// Whether no stranger can read what the client sends.
    func isPrivate(_ client: Client) -> Bool {
        client.isEncrypted || client.isOnThisMachine || allowsClear(client.address())
    }

    /// The same for the whole way of a request. A proxy answers for the way to itself, unless it says that this was clear.
    func isPrivate(_ request: HTTPRequest, from client: Client) -> Bool {
        guard isPrivate(client) else { return false }
        return !request.hasComeInClear || request.isLocal(from: client) || allowsClear(client.address())
    }

    /// Whether the request may pass without a token, if the server has none of its own.
    func trusts(_ request: HTTPRequest, from client: Client) -> Bool {
        allowsOpen || tls == .mutual && client.isEncrypted || request.isLocal(from: client)
    }
}

extension HTTPFields {
    /// Whether a proxy has added a header to the request (RFC 7239, RFC 9110 §7.6.3, and by custom).
    package var hasComeThroughProxy: Bool {
        contains { field in
            switch field.name.canonicalName {
            case "forwarded", "via", "x-forwarded-for", "x-real-ip", "x-forwarded-host", "x-forwarded-proto": true
            default: false
            }
        }
    }
}

/// What a proxy in front tells of a request.
extension HTTPRequest {
    /// Whether the request comes from this machine. One through a proxy does so only if the proxy names such an address.
    func isLocal(from client: Client) -> Bool {
        guard client.isOnThisMachine else { return false }
        guard headerFields.hasComeThroughProxy else { return true }
        var addresses: [Substring] = []
        for field in headerFields {
            switch field.name.canonicalName {
            case "forwarded", "via": return false
            case "x-forwarded-for", "x-real-ip": addresses += field.value.split { $0 == "," || $0 == " " }
            default: break
            }
        }
        guard !addresses.isEmpty else { return false }
        return addresses.allSatisfy { (try? SocketAddress(ipAddress: String($0), port: 0))?.isOnThisMachine() == true }
    }

    fileprivate var hasComeInClear: Bool {
        headerFields.contains { $0.name.canonicalName == "x-forwarded-proto" && $0.value.lowercased() == "http" }
    }
}

extension SocketAddress {
    /// Whether a client with this address runs on the server's machine. `server`: the address that it has connected to.
    package func isOnThisMachine(reaching server: SocketAddress? = nil) -> Bool {
        guard let network = ClientNetwork(self) else { return true }
        if case .v4(let host) = network, host >> 24 == 127 { return true }
        return ipAddress == "::1" || server != nil && ipAddress == server?.ipAddress
    }
}

extension Problem {
    static let tokenInClear: Problem = Problem(
        status: .forbidden,
        detail: "a token or JWT from another machine counts only over TLS; "
            + "set node.http.tls, or name a network that needs none in node.http.allow_clear")
    static let needsTLS: Problem = Problem(
        status: .forbidden, detail: "use https, or name this client's network in node.http.allow_clear")
}
