internal import ACSAPIValues
internal import HTTPTypes
internal import HummingbirdCore

/// Protects the server from web pages. A page of any site can send requests from the browser of its reader, even to
/// addresses that only the reader can reach: this machine, or a network behind a firewall.
///
/// - A page of another origin cannot write. The browser marks its requests with headers that no page can forge.
/// - A site cannot pass for the server by pointing its own name at the server's address ("DNS rebinding").
/// - Pages of the configured origins may do everything that the tokens of their requests allow.
///
/// Clients other than browsers send none of these headers. Only the check of the host name concerns them.
package struct BrowserRules: Sendable {
    /// Host names that clients may use besides addresses and names without a dot; `nil`: any name.
    private let hosts: Set<String>?
    /// In lower case, such as `https://books.example`.
    private let origins: Set<String>
    private let settings: SettingNames

    /// The names by which the operator knows the settings for `hosts` and `origins`. Refusals mention them.
    package struct SettingNames: Sendable {
        var hosts = "the allowed hosts"
        var origins = "the allowed origins"

        /// Names such as `http.hosts`.
        package init(hosts: String, origins: String) {
            self.hosts = hosts
            self.origins = origins
        }

        init() {}
    }

    /// - Parameters:
    ///   - hosts: in any case, with or without the final dot of a complete name; `nil`: any name.
    ///   - origins: in lower case, without a path: `https://books.example`.
    ///   - settings: their names for the operator; `nil`: the server has no such settings.
    package init(hosts: [String]? = nil, origins: [String] = [], settings: SettingNames? = nil) {
        self.hosts = hosts.map { Set($0.map(Self.plain)) }
        self.origins = Set(origins)
        self.settings = settings ?? SettingNames()
    }

    var foreignOrigin: Problem {
        Problem(
            status: .forbidden,
            detail: "a page of another origin may not write; \(settings.origins) names those that may")
    }

    func misdirected(_ host: String) -> Problem {
        let message = "expected an address, a name without a dot, this machine's name, or one of \(settings.hosts)"
        return Problem(
            status: .misdirectedRequest, detail: "the server does not know itself by that name",
            faults: [RequestFault(message: message, location: "header.Host", value: .string(host))])
    }

    /// Refuses a request whose host name is not one of the server's.
    func checkHost(of request: HTTPRequest) throws(Problem) {
        guard let hosts, let authority = request.authority, !Self.isSafe(authority) else { return }
        // Without the final dot of a complete name, a name may be safe after all.
        let name = Self.name(in: authority)
        guard !Self.isSafe(name), !hosts.contains(name) else { return }
        throw misdirected(authority)
    }

    /// Refuses a write from a page of another origin, before the body is read.
    func checkOrigin(of request: HTTPRequest) throws(Problem) {
        if !request.method.isRead { try checkPage(of: request) }
    }

    /// Refuses any request from a page of another origin.
    func checkPage(of request: HTTPRequest) throws(Problem) {
        let origin = request.headerFields.value(of: .origin)?.lowercased()
        if let origin, origins.contains(origin) { return }
        switch request.headerFields.value(of: .secFetchSite) {
        // `same-origin`: a page of the server itself, even if a proxy has changed `Host`. `none`: the user, not a page.
        case "same-origin", "none": return
        // Older browsers never send the header. Newer ones omit it for addresses without TLS, except this machine's
        // own.
        case nil:
            guard let origin else { return }
            let authority = request.authority?.lowercased()
            guard origin != "http://\(authority ?? "")", origin != "https://\(authority ?? "")" else { return }
        case .some: break
        }
        throw foreignOrigin
    }

    /// The origin of a page whose browser will withhold the answer; `nil` for any other request.
    func unlistedOrigin(of request: HTTPRequest) -> String? {
        guard let origin = request.headerFields.value(of: .origin), (try? checkPage(of: request)) == nil else {
            return nil
        }
        return origin
    }

    /// The answer to a CORS preflight request (Fetch §3.3); `nil` if the request is no preflight, or its origin is not
    /// allowed.
    func preflight(_ request: HTTPRequest) -> Response? {
        guard request.method == .options, request.headerFields.contains(.accessControlRequestMethod),
            let origin = request.headerFields.value(of: .origin), origins.contains(origin.lowercased())
        else { return nil }
        return Response(
            status: .noContent,
            headers: [
                .accessControlAllowMethods: "GET, HEAD, POST, PUT, PATCH, DELETE",
                .accessControlAllowHeaders:
                    "Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, Last-Event-ID, Sync-Token, traceparent, tracestate",
                .accessControlMaxAge: "600",
            ])
    }

    /// Adds the headers that let pages of the allowed origins read the answer.
    func complete(_ headers: inout HTTPFields, for request: HTTPRequest) {
        guard !origins.isEmpty else { return }
        // Requests without an origin get this header too: a cache could give their answers to a page.
        headers.append(HTTPField(name: .vary, value: "Origin"))
        guard let origin = request.headerFields.value(of: .origin), origins.contains(origin.lowercased()) else {
            return
        }
        headers[.accessControlAllowOrigin] = origin
        headers[.accessControlExposeHeaders] =
            "Date, ETag, Idempotency-Key, Idempotent-Replayed, Link, Location, Retry-After, Sync-Missing, Sync-Replicas, Sync-Token, WWW-Authenticate, X-Total-Count"
    }

    /// The host name without the port.
    private static func name(in authority: String) -> String {
        plain(String(Substring(authority.utf8.prefix { $0 != UInt8(ascii: ":") })))
    }

    private static func plain(_ name: String) -> String {
        let name = name.lowercased()
        return name.utf8.last == UInt8(ascii: ".") ? String(name.dropLast()) : name
    }

    /// Whether a stranger cannot point the host of this authority at the server. An address needs no look-up. Names
    /// without a dot, such as `localhost`, come from lists within this network, such as those of a container runtime.
    ///
    /// Reads bytes and allocates nothing, since most requests come to an address.
    private static func isSafe(_ authority: String) -> Bool {
        var (dotCount, part, digitCount, isNumeric) = (0, 0, 0, true)
        for byte in authority.utf8 {
            switch byte {
            case UInt8(ascii: "["): return true
            case UInt8(ascii: ":"): return dotCount == 0 || isNumeric && dotCount == 3 && digitCount > 0
            case UInt8(ascii: "."):
                isNumeric = isNumeric && digitCount > 0
                (dotCount, part, digitCount) = (dotCount + 1, 0, 0)
            case UInt8(ascii: "0")...UInt8(ascii: "9"):
                part = min(part * 10 + Int(byte - UInt8(ascii: "0")), 256)
                digitCount += 1
                isNumeric = isNumeric && part < 256 && digitCount <= 3
            default: isNumeric = false
            }
        }
        return dotCount == 0 || isNumeric && dotCount == 3 && digitCount > 0
    }
}

extension HTTPRequest.Method {
    /// Safe methods change nothing (RFC 9110 §9.2.1).
    var isRead: Bool { self == .get || self == .head || self == .options }
}

extension HTTPField.Name {
    /// Fetch Metadata Request Headers §2.3.
    fileprivate static let secFetchSite: Self = {
        guard let name = Self("Sec-Fetch-Site") else { preconditionFailure("Sec-Fetch-Site is no name of a header") }
        return name
    }()
}
