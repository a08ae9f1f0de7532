internal import HTTPTypes
internal import NIOCore

extension HTTPRequest {
    /// Proxies add these headers (RFC 7239, RFC 9110 §7.6.3, and two by custom).
    private static let proxyFields: Set = ["forwarded", "via", "x-forwarded-for", "x-real-ip"]

    /// Whether a user of this machine has made the request. A proxy or a browser on this machine connects over loopback
    /// too, and may act for a stranger.
    func isLocal(from address: SocketAddress?) -> Bool {
        guard let address, !headerFields.contains(where: { Self.proxyFields.contains($0.name.canonicalName) }),
            (try? BrowserRules().checkPage(of: self)) != nil
        else { return false }
        if case .v4(let host) = ClientNetwork(address) { return host >> 24 == 127 }
        return address.ipAddress == "::1"
    }
}

extension Problem {
    static let notLocal = Problem(
        status: .forbidden,
        detail: "the server has no admin token, so this operation answers only direct requests over loopback")
}
