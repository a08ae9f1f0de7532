import ACSAPIValues
import ACSNodeConfiguration
import AutoClusterSyncNode
import Foundation
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import ServiceLifecycle
import Testing

@testable import ACSOperations
@testable import ACSREST

/// The two kinds of collections. `notes` declares the fields of a todo.
enum CollectionKind: CaseIterable {
    case todos, records

    var list: String { self == .todos ? "/todos" : "/api/notes" }
    var events: String { self == .todos ? "/events" : "/events/notes" }
    /// The member with the id that a client has given.
    var key: String { self == .todos ? "extern_id" : "id" }
    /// The method that changes some fields.
    var update: HTTPRequest.Method { self == .todos ? .put : .patch }

    func path(_ id: String) -> String { self == .todos ? "/todos/by-extern-id/\(id)" : "/api/notes/\(id)" }
    func admin(_ verb: String) -> String { "/admin/\(verb)" + (self == .todos ? "" : "/notes") }
    func item(_ id: String, _ text: String = "x") -> String {
        #"{"\#(key)":"\#(id)","todo":"\#(text)","completed":false}"#
    }
}

/// The whole REST API of a real node, without a socket.
struct ServedCollection {
    private struct NoSignals: ProcessStop {
        var isAsked: Bool { false }
        var isStopping: Bool { false }
        func ask() {}
    }

    private static let adminToken = "the-token-of-operators"

    let kind: CollectionKind
    let unsent: SharedRoom
    private let responder: Responder

    static func with(
        _ kind: CollectionKind,
        declaring yaml: String = "collections: {notes: {fields: {todo: string, completed: boolean}}}",
        _ body: (Self) async throws -> Void
    ) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("served-\(UUID())").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var configuration = Node.Configuration(yaml: yaml)
        configuration.databasePath = "\(folder)/node.db"
        let node = try Node(configuration, logger: .silent)
        let tokens = try HTTPTokens(
            node.configuration.http,
            madeAdmin: (try #require(AccessToken(adminToken)), "\(folder)/node.db-admin-token"),
            files: CredentialFiles(), clock: node.clock, logger: .silent)
        let rest = NodeAPI(NodeParts(node, signals: NoSignals()), tokens: tokens, limits: HTTPLimits(), basePath: "")
        node.attach(rest.hooks) { [services = rest.services] in
            await withDiscardingTaskGroup { group in
                for (_, service) in services { group.addTask { try? await service.run() } }
            }
        }
        try await node.run { try await body(Self(kind: kind, unsent: rest.unsent, responder: Responder(rest.api))) }
    }

    /// The answer, whose body is not read yet.
    func open(
        _ method: HTTPRequest.Method, _ path: String, _ body: String? = nil, headers: HTTPFields = [:],
        from address: String = "127.0.0.1", isThere: @escaping @Sendable () -> Bool = { true }
    ) async throws -> Response {
        var head = HTTPRequest(
            method: method, scheme: "http", authority: "localhost", path: path, headerFields: headers)
        head.headerFields[.contentLength] = body.map { String($0.utf8.count) }
        head.headerFields[.contentType] = body.map { _ in "application/json" }
        if path.hasPrefix("/admin/") { head.headerFields[.authorization] = "Bearer \(Self.adminToken)" }
        let socket = try SocketAddress(ipAddress: address, port: 1)
        return try await responder.respond(
            to: head, body: RequestBody(buffer: ByteBuffer(string: body ?? "")),
            from: Client(isThere: isThere, address: { socket }))
    }

    @discardableResult
    func send(_ method: HTTPRequest.Method, _ path: String, _ body: String? = nil, headers: HTTPFields = [:])
        async throws -> Answer
    {
        try await open(method, path, body, headers: headers).read()
    }

    @discardableResult
    func `import`(_ items: [String]) async throws -> Answer {
        try await send(.post, kind.admin("import"), #"{"\#(kind)":[\#(items.joined(separator: ","))]}"#)
    }

    /// Returns the ids, in ascending order. Each item has 2 kB.
    @discardableResult
    func fill(_ count: Int) async throws -> [String] {
        let ids = (0..<count).map { "k\(100_000 + $0)" }
        let text = String(repeating: "\u{1D11E}", count: 500)
        try #require(try await self.import(ids.map { kind.item($0, text) }).object["created"] as? Int == count)
        return ids
    }

    func ids(in answer: Answer) throws -> [String] {
        try #require(answer.json as? [[String: Any]], "\(answer.text.prefix(200))").compactMap {
            $0[kind.key] as? String
        }
    }
}

extension Response {
    /// Reads the body. `onPiece` sees each piece when the server would send it.
    func read(onPiece: @escaping @Sendable (ByteBuffer) async throws -> Void = { _ in }) async throws -> Answer {
        final class Writer: ResponseBodyWriter {
            let onPiece: @Sendable (ByteBuffer) async throws -> Void
            var bytes: [UInt8] = []

            init(_ onPiece: @escaping @Sendable (ByteBuffer) async throws -> Void) { self.onPiece = onPiece }

            func write(_ buffer: ByteBuffer) async throws {
                bytes += buffer.readableBytesView
                try await onPiece(buffer)
            }

            func finish(_ trailingHeaders: HTTPFields?) {}
        }
        let writer = Writer(onPiece)
        try await body.write(writer)
        return Answer(status: status.code, headers: headers, bytes: writer.bytes)
    }
}
