import ACSTestSupport
import Foundation

/// A todo as the API shows it.
struct Todo: Codable, Equatable {
    var id: Int
    var extern_id: String
    var todo: String
    var completed: Bool
    var created_at: String
}

/// The fields of `/health/info` that the tests read.
struct Info: Codable {
    struct Member: Codable {
        var name: String
        var addr: String
        var status: String
        var clock_offset: Double?
        var rtt: Double?
    }

    struct Collection: Codable {
        var tombstones: Int
        var floor: String?
        var roster: [String]
        var held_up_by: [[String: String]]
        var rescued: Int
    }

    var node_name: String
    var ready: Bool
    var unreachable: String?
    var synced: Bool
    var settled: Bool?
    var cluster_mode: Bool
    var transport: String?
    var member_count: Int
    var members: [Member]
    var todo_count: Int
    var fingerprint: String
    var collection: Collection

    func status(of name: String) -> String? { members.first { $0.name == name }?.status }

    func isSettled(among names: [String]) -> Bool {
        ready && settled == true && names.allSatisfy { status(of: $0) == "alive" && collection.roster.contains($0) }
    }
}

/// What the tests of clusters ask of a node, as values. Any other answer than the usual one is thrown.
struct REST: Sendable {
    let client: HTTPClient

    @discardableResult
    func create(_ externID: String, _ text: String) async throws -> Todo {
        try await send("POST", "/todos", ["extern_id": externID, "todo": text]).value(of: 201)
    }

    func todo(_ externID: String) async throws -> Todo? {
        let answer = try await client.get(Self.path(externID))
        return answer.status == 404 ? nil : try answer.value()
    }

    @discardableResult
    func update(_ externID: String, _ json: [String: Any]) async throws -> Todo {
        try await send("PUT", Self.path(externID), json).value()
    }

    func delete(_ externID: String) async throws {
        let answer = try await client.send("DELETE", Self.path(externID))
        guard answer.status == 204 else { throw HTTPAnswer.Unexpected(answer: answer) }
    }

    func todos() async throws -> [Todo] { try await client.get("/todos").value() }
    func info() async throws -> Info { try await client.get("/health/info").value() }
    func scrape() async throws -> Scrape { Scrape(try await client.get("/metrics").text) }

    var isReady: Bool {
        get async { (try? await client.get("/health/ready").status) == 200 }
    }

    private func send(_ method: String, _ path: String, _ json: [String: Any]) async throws -> HTTPAnswer {
        try await client.send(method, path, Array(try JSONSerialization.data(withJSONObject: json)))
    }

    private static func path(_ externID: String) -> String { "/todos/by-extern-id/\(externID.percentEncoded)" }
}

extension HTTPAnswer {
    struct Unexpected: Error { var answer: HTTPAnswer }

    /// What the body holds. Throws unless the answer has this status.
    func value<Value: Decodable>(of status: Int = 200) throws -> Value {
        guard self.status == status else { throw Unexpected(answer: self) }
        return try JSONDecoder().decode(Value.self, from: Data(body))
    }
}
