import HTTPTypes
import HummingbirdCore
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
        _ operation: Operation = .backup, showing shown: String? = nil, adminToken: String? = nil, token: String? = nil
    ) async throws -> Int {
        func tokens(_ text: String?) throws -> AccessTokens? {
            try text.map { try AccessTokens([try #require(AccessToken($0))]) }
        }
        var api = API(title: "test", version: "1", endpoints: [Endpoint(operation) { _ in Response(status: .ok) }])
        api.adminTokens = try tokens(adminToken)
        var head = HTTPRequest(
            method: operation.method, scheme: "http", authority: "test", path: operation.path)
        head.headerFields[.authorization] = shown.map { "Bearer \($0)" }
        let responder = Responder(
            api, tokens: try tokens(token))
        let status = try await responder.respond(
            to: head, from: Client()
        ).status.code
        #expect(api.statuses(of: operation, wantsToken: token != nil).contains(status))
        return status
    }

    @Test("A server without an admin token admits nobody, also from its own machine")
    func withoutAdminToken() async throws {
        for operation in [Operation.backup, .exportTodos, .importTodos] {
            #expect(try await status(operation) == 401)
            #expect(try await status(operation, showing: user, token: user) == 401)
        }
    }

    @Test("An admin token is needed, and opens admin operations alone")
    func adminToken() async throws {
        #expect(try await status(adminToken: admin) == 401)
        #expect(try await status(showing: user, adminToken: admin, token: user) == 401)
        #expect(try await status(showing: admin, adminToken: admin, token: user) == 200)
        #expect(try await status(.listTodos, showing: admin, adminToken: admin, token: user) == 401)
        #expect(try await status(.listTodos, adminToken: admin) == 200)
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
