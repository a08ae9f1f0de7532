import ACSRuntime
import ACSTestSupport
import HTTPTypes
import HummingbirdCore
import NIOConcurrencyHelpers
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import ACSServer
@testable import AutoClusterSync

@Suite("Metrics of requests")
struct HTTPMetricsTests {
    private func requests(_ metrics: HTTPMetrics, _ operation: String, _ status: String) -> Double? {
        Scrape(metrics)["http_requests_total{operation=\"\(operation)\",status=\"\(status)\"}"]
    }

    private func duration(_ metrics: HTTPMetrics, _ operation: String) -> Double? {
        Scrape(metrics)["http_request_duration_seconds_count{operation=\"\(operation)\"}"]
    }

    @Test("Requests count by operation and status, HEAD as GET, and none is in flight afterwards")
    func byOperation() async throws {
        let fixture = RESTFixture()
        let metrics = fixture.metrics
        #expect(requests(metrics, "create-todo", "201") == nil && duration(metrics, "get-todo") == nil)
        try await fixture.create("a")
        try await fixture.create("a")
        for path in ["/todos/1", "/todos/99", "/todos/nine", "/nowhere"] { _ = try await fixture.get(path) }
        _ = try await fixture.send(.head, "/todos/1")
        _ = try await fixture.send(.patch, "/todos")
        fixture.isReady.withLockedValue { $0 = false }
        _ = try await fixture.get("/todos")
        #expect(requests(metrics, "create-todo", "201") == 1 && requests(metrics, "create-todo", "409") == 1)
        #expect(requests(metrics, "get-todo", "200") == 2 && requests(metrics, "get-todo", "404") == 1)
        #expect(requests(metrics, "get-todo", "422") == 1 && requests(metrics, "list-todos", "503") == 1)
        #expect(requests(metrics, "none", "404") == 1 && requests(metrics, "none", "405") == 1)
        #expect(requests(metrics, "create-todo", "503") == 0 && requests(metrics, "create-todo", "422") == nil)
        #expect(duration(metrics, "get-todo") == 4 && metrics.inFlight.value == 0)
    }

    @Test("A refusal for a token counts for the operation that was asked for, and as none where there is none")
    func tokens() async throws {
        let tokens = try AccessTokens([try #require(AccessToken("a-token-of-a-client"))])
        let fixture = RESTFixture(tokens: tokens, further: [MetricsCollector { .empty }.endpoint])
        let metrics = fixture.metrics
        let right = "Bearer a-token-of-a-client"
        for fields in [[], ["Bearer wrong"], ["Basic x"], [right, right], [right]] {
            _ = try await fixture.send(.get, "/todos", bytes: nil, authorization: fields)
        }
        for path in ["/metrics", "/nowhere", "/health/ready"] { _ = try await fixture.get(path) }
        _ = try await fixture.send(.patch, "/todos")
        #expect(requests(metrics, "list-todos", "401") == 3 && requests(metrics, "list-todos", "400") == 1)
        #expect(requests(metrics, "list-todos", "200") == 1 && requests(metrics, "list-todos", "other") == nil)
        #expect(duration(metrics, "list-todos") == 5)
        #expect(requests(metrics, "metrics", "401") == 1 && requests(metrics, "health-ready", "401") == nil)
        #expect(requests(metrics, "none", "401") == 2 && requests(metrics, "none", "other") == nil)
    }

    @Test("An objection of the connection is answered before anything else, and counts")
    func refusedByConnection() async throws {
        let fixture = RESTFixture()
        fixture.isReady.withLockedValue { $0 = false }
        for path in ["/todos", "/nowhere"] {
            let head = HTTPRequest(method: .post, scheme: "https", authority: "test", path: path)
            let answer = try await fixture.responder.respond(to: head, refusal: .headersTooLarge)
            #expect(answer.status.code == 431 && answer.headers[.connection] == "close")
        }
        #expect(requests(fixture.metrics, "create-todo", "431") == 1 && requests(fixture.metrics, "none", "431") == 1)
    }

    @Test("A status that an operation does not document counts as other, and no client adds a series")
    func bounded() async throws {
        let fixture = RESTFixture()
        let metrics = fixture.metrics
        for (operation, status) in [("get-todo", 418), ("unknown", 299)] { metrics.end(operation, status) }
        for number in 0..<50 {
            let method = try #require(HTTPRequest.Method("M\(number)"))
            _ = try await fixture.send(method, "/\(number)")
            _ = try await fixture.send(method, "/todos/\(number)")
        }
        #expect(requests(metrics, "get-todo", "other") == 1 && requests(metrics, "none", "other") == 1)
        #expect(requests(metrics, "none", "404") == 50 && requests(metrics, "none", "405") == 50)
        #expect(Set(metrics.requests.map { $0.labels[0] }) == ["get-todo", "none"])
        #expect(Set(metrics.requests.map { $0.labels[1] }).isSubset(of: ["404", "405", "500", "503", "507", "other"]))
    }

    @Test("A request whose connection breaks before its answer is not counted, and not in flight")
    func broken() {
        let metrics = RESTFixture().metrics
        metrics.end("get-todo", nil)
        #expect(metrics.inFlight.value == 0 && duration(metrics, "get-todo") == nil)
    }

    @Test("The endpoint answers in the text format, also before the node is ready")
    func endpoint() async throws {
        let fixture = RESTFixture(further: [MetricsCollector { .empty }.endpoint])
        fixture.isReady.withLockedValue { $0 = false }
        let answer = try await fixture.get("/metrics")
        #expect(answer.status == 200)
        #expect(answer.headers[.contentType] == "text/plain; version=0.0.4; charset=utf-8")
        #expect(answer.text.hasPrefix("# HELP acs_build_info "))
        #expect(requests(fixture.metrics, "metrics", "200") == 1)
        #expect(try await fixture.send(.post, "/metrics").status == 405)
    }

    @Test("Connections count while they are open, and the server accepts no more than its limit")
    func connections() {
        let metrics = RESTFixture().metrics
        var limits = HTTPLimits()
        limits.maximumConnections = 2
        var connections = ObservedConnections(limits, NodeObserver(metrics: metrics, logger: .silent), .silent)
        let most = 2 + 2 * ConnectionPlaces.maximumGuests
        for _ in 0..<most { connections.connectionOpened() }
        #expect(metrics.connections.value == most && !connections.isAcceptingNewConnections())
        connections.connectionClosed()
        #expect(metrics.connections.value == most - 1 && connections.isAcceptingNewConnections())
    }
}

extension HTTPMetrics {
    /// A request begins and ends.
    fileprivate func end(_ operationID: String, _ status: Int?) {
        inFlight.add()
        ended(EndedRequest(method: .get, operationID: operationID, status: status, duration: .milliseconds(1)))
    }
}
