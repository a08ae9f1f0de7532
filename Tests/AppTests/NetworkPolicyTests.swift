import AutoClusterSyncNode
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import ACSREST

@Suite("Who may pass")
struct NetworkPolicyTests {
    private static let token = "a-token-of-the-tests"
    private static let far = Client(isOnThisMachine: false)
    private static let farWithTLS = Client(isOnThisMachine: false, isEncrypted: true)

    private var api: API
    private var tokens: AccessTokens?

    init() {
        var guestbook = Operation.listTodos
        guestbook.path = "/guestbook"
        guestbook.access = Access(isPublic: true)
        var post = Operation.backup
        post.path = "/guestbook"
        post.isAdmin = false
        post.access = guestbook.access
        let health = HealthEndpoints(readiness: { .ready }, status: { .sample })
        let data = [.listTodos, .backup, guestbook, post].map { Endpoint($0) { _ in Response(status: .ok) } }
        api = API(title: "test", version: "1", endpoints: data + health.all)
    }

    private func known() throws -> AccessTokens { try AccessTokens([try #require(AccessToken(Self.token))]) }

    private func status(
        _ line: String, from client: Client = Client(), hasToken: Bool = false, _ headers: [(String, String)] = [],
        host: String = "test"
    ) async throws -> Int {
        let words = line.split(separator: " ").map(String.init)
        var head = HTTPRequest(method: try #require(.init(words[0])), scheme: "http", authority: host, path: words[1])
        if hasToken { head.headerFields[.authorization] = "Bearer \(Self.token)" }
        for (name, value) in headers {
            head.headerFields.append(HTTPField(name: try #require(.init(name)), value: value))
        }
        let responder = Responder(api, browsers: BrowserRules(hosts: []), tokens: tokens)
        return try await responder.respond(to: head, from: client).status.code
    }

    @Test("A server without tokens serves its own machine, the probes and what is public")
    mutating func bare() async throws {
        for line in ["GET /todos", "GET /health/info"] {
            #expect(try await status(line) == 200)
            for client in [Self.far, Self.farWithTLS] { #expect(try await status(line, from: client) == 401) }
        }
        #expect(try await status("GET /nothing", from: Self.far) == 401)
        for line in ["GET /health/ready", "GET /guestbook"] { #expect(try await status(line, from: Self.far) == 200) }
        api.network.allowsOpen = true
        #expect(try await status("GET /todos", from: Self.far) == 200)
        #expect(try await status("POST /admin/backup", from: Self.far) == 401)
    }

    @Test("A proxy's header takes the rights of this machine away, and gives none")
    func proxies() async throws {
        for headers in [
            [("X-Forwarded-For", "192.0.2.7")], [("X-Forwarded-For", "127.0.0.1, 192.0.2.7")],
            [("X-Forwarded-For", "127.0.0.1"), ("X-Forwarded-For", "192.0.2.7")], [("X-Real-IP", "unknown")],
            [("Forwarded", "for=192.0.2.7")], [("Via", "1.1 proxy")], [("X-Forwarded-Proto", "https")],
        ] { #expect(try await status("GET /todos", headers) == 401, "\(headers)") }
        let near = [("X-Forwarded-For", "127.0.0.1, ::1"), ("X-Forwarded-Proto", "http")]
        #expect(try await status("GET /todos", near) == 200)
        #expect(try await status("GET /todos", from: Self.far, near) == 401)
    }

    @Test("Each kind of token counts only on a private way", arguments: ["server", "role", "admin"])
    mutating func clear(kind: String) async throws {
        if kind == "server" { tokens = try known() }
        if kind == "role" { api.roles = ["till": try known()] }
        if kind == "admin" { api.adminTokens = try known() }
        let line = kind == "admin" ? "POST /admin/backup" : "GET /health/info"
        #expect(try await status(line, from: Self.far, hasToken: true) == 403)
        #expect(try await status("GET /guestbook", from: Self.far, hasToken: true) == 200)
        #expect(try await status("POST /guestbook", from: Self.far, hasToken: true) == 403)
        for client in [Client(), Self.farWithTLS] {
            #expect(try await status(line, from: client, hasToken: true) == 200)
        }
        for (scheme, expected) in [("http", 403), ("https", 200)] {
            let headers = [("X-Forwarded-For", "192.0.2.7"), ("X-Forwarded-Proto", scheme)]
            #expect(try await status(line, hasToken: true, headers) == expected)
        }
        api.network.allowsClear = { _ in true }
        #expect(try await status(line, from: Self.far, hasToken: true) == 200)
        #expect(try await status(line, from: Self.far) == 401)
    }

    @Test("Beside roles, data without access is closed, unless it is open on purpose")
    mutating func roles() async throws {
        api.roles = ["till": try known()]
        #expect(try await status("GET /todos") == 401)
        #expect(try await status("GET /todos", hasToken: true) == 403)
        #expect(try await status("GET /health/info") == 200)
        api.isOpenOnPurpose = true
        #expect(try await status("GET /todos") == 200)
        #expect(try await status("GET /todos", from: Self.farWithTLS) == 401)
        api.network.allowsOpen = true
        #expect(try await status("POST /guestbook", from: Self.far, hasToken: true) == 403)
    }

    @Test("A port with TLS takes clear requests only where they are safe, and checks their host names")
    mutating func withTLS() async throws {
        api.network.tls = .server
        api.network.allowsOpen = true
        #expect(try await status("GET /guestbook", from: Self.far) == 403)
        #expect(try await status("GET /health/ready", from: Self.far) == 200)
        #expect(try await status("GET /todos", host: "evil.example") == 421)
        #expect(try await status("GET /todos", from: Self.farWithTLS, host: "any.example") == 200)
        api.network = NetworkPolicy()
        api.network.tls = .mutual
        #expect(try await status("GET /todos", from: Self.farWithTLS) == 200)
    }

    @Test(
        "allow_clear names addresses and networks",
        arguments: [
            ("true", "192.0.2.7", true), ("false", "192.0.2.7", false), ("[]", "192.0.2.7", false),
            ("[10.79.46.0/24]", "10.79.46.255", true), ("[10.79.46.0/24]", "10.79.47.0", false),
            ("10.79.46.9/24", "::ffff:10.79.46.1", true), ("[10.0.0.1, 10.0.0.2]", "10.0.0.2", true),
            ("10.0.0.1", "10.0.0.2", false), ("0.0.0.0/0", "192.0.2.7", true), ("0.0.0.0/0", "fd00::1", false),
            ("['fd00::/8']", "fdff::1", true), ("['fd00::/8']", "fe00::1", false), ("['fd00::1']", "fd00::2", false),
        ])
    func networks(text: String, address: String, isClear: Bool) throws {
        let http = try readSettings("node: {http: {allow_clear: \(text)}}").finished(hostName: "m").http
        #expect(http.allowsClear(try SocketAddress(ipAddress: address, port: 1)) == isClear)
        #expect(http.allowsClear(nil) == (text == "true"))
    }

    @Test(arguments: ["10.0.0.0/33", "10.0.0.0/", "10.0.0/8", "10.0.0.0/-1", "office", "10.0.0.0/8/8", "'::/129'"])
    func wrongNetwork(text: String) {
        #expect(settingsFaults("node: {http: {allow_clear: \(text)}}").map(\.location) == ["node.http.allow_clear"])
    }

    @Test(
        "A file that refuses clients is told each line, unless it says the setting",
        arguments: [
            ("", ["allow_open"]), ("allow_open: true", []), ("allow_open: false", []), ("host: 127.0.0.1", []),
            ("host: 127.0.0.1, hosts: [todos.example]", ["allow_open"]), ("tokens_file: t", ["allow_clear"]),
            ("tokens_file: t, allow_clear: false", []), ("tokens_file: t, tls: {cert: a, key: b}", []),
            ("tls: {cert: a, key: b, client_ca: c}", []),
            ("jwt: {secret_file: s}", ["allow_open", "allow_clear", "token"]),
            ("host: 127.0.0.1, roles: {till: {tokens_file: t}}, token: null", []),
            ("host: 127.0.0.1, jwt: {secret_file: s}, token: null, tokens_file: null", ["token"]),
            ("host: 127.0.0.1, jwt: {secret_file: s}, tokens_file: null", ["token"]),
        ])
    func cutOffs(http: String, keys: [String]) throws {
        let settings = try readSettings("node: {http: {\(http)}}").finished(hostName: "m")
        #expect(settings.cutOffs.map(\.location) == keys.map { "node.http.\($0)" })
    }

    @Test(
        "Keys of the login service come over TLS, or on a way that needs none",
        arguments: [
            ("https://login.example/k", "null", true), ("http://login.example/k", "null", false),
            ("http://localhost:1/k", "null", true), ("http://[::1]:1/k", "null", true),
            ("http://10.0.0.1/k", "[10.0.0.0/8]", true), ("http://login.example/k", "[10.0.0.0/8]", false),
            ("http://login.example/k", "true", true),
        ])
    func keys(url: String, clear: String, isSafe: Bool) throws {
        let draft = try readSettings("node: {http: {allow_clear: \(clear), jwt: {jwks_url: '\(url)'}}}")
        #expect((draft.finished(hostName: "m").clearKeysFault == nil) == isSafe)
    }
}
