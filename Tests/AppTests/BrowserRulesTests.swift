import ACSStore
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

/// What pages in browsers can do: requests as browsers send them for a page.
@Suite("Pages in browsers")
struct BrowserRulesTests {
    private static let body = #"{"extern_id":"a","todo":"x"}"#

    private func headers(origin: String? = nil, site: String? = nil) throws -> HTTPFields {
        var headers: HTTPFields = [:]
        headers[.origin] = origin
        headers[try #require(HTTPField.Name("Sec-Fetch-Site"))] = site
        return headers
    }

    @Test(
        "A write from a page of another origin is a 403, and nothing is written",
        arguments: [
            ("http://evil.example", nil), ("http://evil.example", "cross-site"), (nil, "cross-site"),
            (nil, "same-site"),
            ("http://127.0.0.1:3000", "same-site"), ("http://127.0.0.1:3000", nil), ("null", nil), ("", nil),
            ("http://127.0.0.1", nil), ("http://127.0.0.1:8080.evil.example", nil), ("ftp://127.0.0.1:8080", nil),
            ("https://app.example.evil.example", nil), (nil, "new-word"),
        ] as [(String?, String?)])
    func foreign(origin: String?, site: String?) async throws {
        let api = RESTFixture(browsers: BrowserRules(origins: ["https://app.example"]))
        _ = try api.service.create(externID: "kept", text: "x")
        let headers = try headers(origin: origin, site: site)
        for type in ["application/json", nil] {
            let answer = try await api.send(
                .post, "/todos", Self.body, type: type, headers: headers, host: "127.0.0.1:8080")
            #expect(answer.isProblem(403) && answer.headers[.accessControlAllowOrigin] == nil)
        }
        #expect(try await api.send(.put, "/todos/1", "{}", headers: headers, host: "127.0.0.1:8080").isProblem(403))
        #expect(try await api.send(.delete, "/todos/1", headers: headers, host: "127.0.0.1:8080").isProblem(403))
        #expect(api.service.todos.map(\.externID) == ["kept"])
        // What a browser lets nobody see harms nobody.
        #expect(try await api.send(.get, "/todos", headers: headers, host: "127.0.0.1:8080").status == 200)
    }

    @Test(
        "The node's own pages write, and so does what is no browser",
        arguments: [
            (nil, nil), ("http://127.0.0.1:8080", nil), ("http://127.0.0.1:8080", "same-origin"), (nil, "none"),
            ("HTTP://127.0.0.1:8080", nil), ("https://127.0.0.1:8080", nil),
            // Behind a proxy that passes on another host.
            ("https://todos.example", "same-origin"),
        ] as [(String?, String?)])
    func own(origin: String?, site: String?) async throws {
        let api = RESTFixture()
        let headers = try headers(origin: origin, site: site)
        let answer = try await api.send(.post, "/todos", Self.body, headers: headers, host: "127.0.0.1:8080")
        #expect(answer.status == 201)
        #expect(answer.headers[.vary] == nil)
    }

    @Test("A page of a named origin asks first, writes, and reads the answer with its headers")
    func named() async throws {
        let tokens = try AccessTokens([try #require(AccessToken("correct-horse-battery"))])
        let api = RESTFixture(tokens: tokens, browsers: BrowserRules(origins: ["https://app.example"]))
        var question = try headers(origin: "https://app.example", site: "cross-site")
        question[.accessControlRequestMethod] = "POST"
        let allowed = try await api.send(.options, "/todos", headers: question)
        #expect(allowed.status == 204 && allowed.bytes.isEmpty)
        #expect(allowed.headers[.accessControlAllowOrigin] == "https://app.example")
        #expect(allowed.headers[.accessControlAllowMethods]?.contains("POST") == true)
        #expect(allowed.headers[.accessControlAllowHeaders]?.contains("Authorization") == true)
        let bytes = Array(Self.body.utf8)
        let headers = try headers(origin: "https://app.example", site: "cross-site")
        for (authorization, status) in [(["Bearer correct-horse-battery"], 201), ([], 401)] {
            let answer = try await api.send(
                .post, "/todos", bytes: bytes, headers: headers, authorization: authorization)
            #expect(answer.status == status && answer.headers[.accessControlAllowOrigin] == "https://app.example")
            for name in ["ETag", "Link", "Location"] {
                #expect(answer.headers[.accessControlExposeHeaders]?.contains(name) == true)
            }
            #expect(answer.headers[.vary] == "Origin")
        }
        question[.origin] = "https://evil.example"
        let refused = try await api.send(.options, "/todos", headers: question)
        #expect(refused.status == 401 && refused.headers[.accessControlAllowOrigin] == nil)
        #expect(refused.headers[.vary] == "Origin")
    }

    @Test("A name that a stranger could have lead here is a 421, which names the key")
    func strangeNames() async throws {
        let api = RESTFixture(
            browsers: BrowserRules(
                hosts: ["todos.example", "B.Example."],
                settings: BrowserRules.SettingNames(hosts: "node.http.hosts", origins: "")))
        for host in [
            "rebind.evil.example:8080", "rebind.evil.example", "evil.example.", "127.0.0.1.evil.example",
            "a.todos.example",
            "1.2.3.4.5", "todos.example.evil.example:80",
        ] {
            for (method, path) in [(HTTPRequest.Method.get, "/todos"), (.delete, "/todos/1"), (.get, "/health/info")] {
                let answer = try await api.send(method, path, host: host)
                #expect(answer.isProblem(421) && answer.text.contains("node.http.hosts"), "\(host)")
                #expect(answer.errors.first?["location"] as? String == "header.Host")
            }
            // It tells nothing that a stranger may not know.
            #expect(try await api.send(.get, "/health/ready", host: host).status == 200)
        }
        for host in [
            "127.0.0.1:8080", "127.0.0.1", "[::1]:8080", "[fe80::1]", "localhost:8080", "LOCALHOST", "node-1", "",
            "Todos.Example:80", "todos.example.", "todos.example.:8080", "b.example", "b.example.",
        ] { #expect(try await api.send(.get, "/todos", host: host).status == 200, "\(host)") }
    }

    @Test("Names count where no tokens keep strangers out, and always for probes; a node's own are right")
    func whereNamesCount() throws {
        var settings = try readSettings(
            """
            node:
              http: { host: Node.Example., hosts: [todos.example.], admin: "probes.example:1" }
              transport: { bind_addr: "bound.example:1", advertise_addr: "told.example:1" }
            """
        ).finished(hostName: "m")
        func refuses(_ rules: BrowserRules, _ host: String) -> Bool {
            let head = HTTPRequest(method: .get, scheme: "http", authority: host, path: "/todos")
            return (try? rules.checkHost(of: head)) == nil
        }
        let own = ["node", "todos", "probes", "bound", "told"].map { "\($0).example" }
        for rules in [settings.browserRules, settings.adminBrowserRules] {
            #expect(refuses(rules, "evil.example"))
            for host in own { #expect(!refuses(rules, host) && !refuses(rules, host + ".:80"), "\(host)") }
        }
        // Such a port also takes clear requests.
        settings.http.tls = Settings.TLSFiles(certificate: "a", key: "b")
        #expect(refuses(settings.browserRules, "evil.example"))
        settings.http.tokens = .file("tokens")
        #expect(!refuses(settings.browserRules, "evil.example") && refuses(settings.adminBrowserRules, "evil.example"))
    }
}
