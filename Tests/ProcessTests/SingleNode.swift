import Foundation

/// Tests of one node on a port and in a directory of its own, which is removed afterwards.
class SingleNode {
    let directory: URL
    let port: Int
    var client: HTTPClient { HTTPClient(port: port, databasePath: database.path) }
    var database: SQLiteFile { SQLiteFile(directory.appendingPathComponent("node.db").path) }

    init() throws {
        directory = FileManager.default.temporaryDirectory.appendingPathComponent("acs-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        port = try FreePorts.take(1)[0]
    }

    deinit { try? FileManager.default.removeItem(at: directory) }

    /// A configuration. `more` are further keys of `node.http`.
    func http(_ more: String = "") -> String {
        "node: { http: { host: 127.0.0.1, port: \(port)\(more) }, database: { path: node.db } }\n"
    }

    func start(_ yaml: String, launcher: [String] = []) throws -> NodeProcess {
        let file = directory.appendingPathComponent("node.yaml")
        try yaml.write(to: file, atomically: true, encoding: .utf8)
        return try NodeProcess(["-config", "node.yaml"], in: directory, log: "node.log", launcher: launcher)
    }

    /// Starts a node, and waits until it is ready.
    func run(_ yaml: String, launcher: [String] = []) async throws -> NodeProcess {
        let node = try start(yaml, launcher: launcher)
        try await node.ready(at: client)
        return node
    }
}
