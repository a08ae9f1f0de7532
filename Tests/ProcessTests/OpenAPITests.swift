import Foundation
import Testing

/// Programs that share no code with the nodes read a node's description of its API, and check the node against it.
@Suite("OpenAPI", .serialized, .enabled(if: Checkers.areInstalled, "needs scripts/install-checkers"))
struct OpenAPITests {
    /// Has every type and every rule.
    private static let declaration = """
        collections:
          products:
            fields:
              name: {type: string, required: true, min_length: 1, max_length: 20}
              status: {type: string, enum: [draft, live], default: draft}
              price: {type: integer, minimum: 0, maximum: 1000}
              weight: {type: number, minimum: 0.5}
              on_sale: boolean
              added: timestamp
              details: json
          sessions: {fields: {user: string, visits: counter, pages: set}, ttl: 1h, history: 1h}
        """

    /// The first node has the declaration, and keeps it when a checker applies another.
    private func start(_ count: Int) async throws -> TestCluster {
        let cluster = try TestCluster(count, transport: "udp")
        try cluster.configure(0, replacing: "cluster:", with: Self.declaration + "\ncluster:\n  declarations: local")
        try await cluster.startAll()
        return cluster
    }

    @Test("The description is valid OpenAPI 3.1")
    func valid() async throws {
        let cluster = try await start(1)
        let description = try await cluster[0].client.get("/openapi.json")
        try Data(description.body).write(to: cluster.directory.appendingPathComponent("openapi.json"))
        try Checkers.run("openapi-spec-validator", ["--schema", "3.1", "openapi.json"], in: cluster.directory)
    }

    @Test("A node answers hundreds of valid and invalid requests as its description says")
    func conforms() async throws {
        let cluster = try await start(3)
        try Data(contentsOf: Checkers.hooks).write(to: cluster.directory.appendingPathComponent("hooks.py"))
        let token = try #require(cluster[0].client.madeAdminToken)
        for phase in ["examples", "coverage", "fuzzing", "stateful"] {
            try Checkers.run(
                "schemathesis",
                [
                    "--config-file", Checkers.configuration, "--no-color", "run",
                    "http://127.0.0.1:\(cluster[0].client.port)/openapi.json",
                    // One thread: with two, the parser of Python 3.11 sometimes fails (CPython issue 106905).
                    "--max-examples", "60", "--seed", "1", "--generation-database", "none", "--workers", "1",
                    "--phases", phase, "--header", "Authorization: Bearer \(token)",
                ], in: cluster.directory)
        }
        #expect(cluster.members[0].process?.isRunning == true)
        try await cluster.eventually("all nodes hold the same") {
            let infos = try await [cluster[0].info(), cluster[1].info(), cluster[2].info()]
            return Set(infos.map(\.fingerprint)).count == 1
        }
    }
}

/// The programs of `scripts/checkers.txt`.
enum Checkers {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../..").standardized
    private static let programs = root.appendingPathComponent(".build/checkers/bin")

    static let configuration = root.appendingPathComponent("Tests/ProcessTests/schemathesis.toml").path
    static let hooks = root.appendingPathComponent("Tests/ProcessTests/schemathesis_hooks.py")

    static var areInstalled: Bool {
        ["openapi-spec-validator", "schemathesis", "sqlite-utils"].allSatisfy {
            FileManager.default.isExecutableFile(atPath: programs.appendingPathComponent($0).path)
        }
    }

    /// Runs a program to its end, for ten minutes at most. When it fails, its output is recorded.
    static func run(_ program: String, _ arguments: [String], in directory: URL) throws {
        let process = try NodeProcess(
            command: [programs.appendingPathComponent(program).path] + arguments, in: directory, log: "\(program).log")
        let exit = process.waitForExit(seconds: 600)
        #expect(exit?.status == 0, "\(program) \(exit == nil ? "did not end" : "found"): \(process.output)")
        if exit == nil { process.crash() }
    }
}
