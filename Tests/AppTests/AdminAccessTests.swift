import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

@Suite("Access to admin operations")
struct AdminAccessTests {
    private let admin = "the-token-of-operators"
    private let user = "the-token-of-clients"

    private func status(
        _ operation: Operation = .backup, from host: String = "127.0.0.1", headers: HTTPFields = [:],
        showing shown: String? = nil, adminToken: String? = nil, token: String? = nil
    ) async throws -> Int {
        func tokens(_ text: String?) throws -> AccessTokens? {
            try text.map { try AccessTokens([try #require(AccessToken($0))]) }
        }
        var api = API(title: "test", version: "1", endpoints: [Endpoint(operation) { _ in Response(status: .ok) }])
        api.adminTokens = try tokens(adminToken)
        var head = HTTPRequest(
            method: operation.method, scheme: "http", authority: "test", path: operation.path, headerFields: headers)
        head.headerFields[.authorization] = shown.map { "Bearer \($0)" }
        let address = try SocketAddress(ipAddress: host, port: 1)
        let responder = Responder(
            api, browsers: BrowserRules(origins: ["https://app.example"]), tokens: try tokens(token))
        let status = try await responder.respond(
            to: head, from: Client(address: { address })
        ).status.code
        #expect(api.statuses(of: operation, wantsToken: token != nil).contains(status))
        return status
    }

    @Test("Without an admin token only loopback is answered")
    func loopback() async throws {
        for host in ["127.0.0.1", "127.8.0.9", "::1", "::ffff:127.0.0.1"] {
            #expect(try await status(from: host) == 200)
        }
        for host in ["10.0.0.127", "::2", "::ffff:10.0.0.1", "fe80::1"] {
            for operation in [Operation.backup, .exportTodos, .importTodos] {
                #expect(try await status(operation, from: host) == 403)
            }
        }
    }

    @Test(
        "A proxy or a foreign page on this machine does not count as loopback",
        arguments: ["Forwarded", "Via", "X-Forwarded-For", "X-Real-IP", "Origin"])
    func relayed(field: String) async throws {
        let name = try #require(HTTPField.Name(field))
        for operation in [Operation.backup, .exportTodos] {
            #expect(try await status(operation, headers: [name: "https://app.example"]) == 403)
        }
    }

    @Test("Loopback is no way around the token of clients, and that token is no admin token")
    func clientToken() async throws {
        #expect(try await status(token: user) == 401)
        #expect(try await status(showing: user, token: user) == 200)
        #expect(try await status(from: "10.0.0.1", showing: user, token: user) == 403)
    }

    @Test("An admin token is needed from everywhere, and opens admin operations alone")
    func adminToken() async throws {
        #expect(try await status(adminToken: admin) == 401)
        #expect(try await status(showing: user, adminToken: admin, token: user) == 401)
        #expect(try await status(from: "10.0.0.1", showing: admin, adminToken: admin, token: user) == 200)
        #expect(try await status(.listTodos, showing: admin, adminToken: admin, token: user) == 401)
        #expect(try await status(.listTodos, from: "10.0.0.1", adminToken: admin) == 200)
    }

    @Test("One download runs at a time, and a dropped one frees its place")
    func slot() throws {
        let slot = DownloadSlot()
        _ = try slot.take()
        let first = try slot.take()
        #expect(throws: Problem.downloadRuns) { try slot.take() }
        first.release()
        let second = try slot.take()
        first.release()
        #expect(throws: Problem.downloadRuns) { try slot.take() }
        second.release()
    }
}
