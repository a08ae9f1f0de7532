import Foundation
import Testing

@Suite("Command line of the built executable", .serialized)
final class CommandLineTests: SingleNode {
    @Test("the first word that -keygen prints is a key of 32 bytes")
    func keygen() throws {
        let (exit, output) = try execute(["-keygen"])
        #expect(exit.status == 0)
        let word = try #require(output.split(whereSeparator: \.isWhitespace).first)
        #expect(Data(base64Encoded: String(word))?.count == 32)
        #expect(output.contains("encrypt_key"))
    }

    @Test("all wrong settings are reported at once by their paths, with status 2, and no database is created")
    func wrongConfiguration() throws {
        let yaml = "node:\n  nmae: x\n  http: { port: 99999 }\n  database: { path: ./made.db, synchronous: maybe }\n"
        try yaml.write(to: directory.appendingPathComponent("bad.yaml"), atomically: true, encoding: .utf8)
        let (exit, output) = try execute(["-config", "bad.yaml"])
        #expect(exit.status == 2)
        for path in ["node.nmae", "node.http.port", "node.database.synchronous"] { #expect(output.contains(path)) }
        #expect(!FileManager.default.fileExists(atPath: directory.appendingPathComponent("made.db").path))
    }

    @Test("clock shows a file's stamps, also while a node runs; --restamp needs a stopped node, and leaves a copy")
    func clock() async throws {
        let node = try await run(http())
        #expect(try await client.create("k").status == 201)
        let shown = try execute(["clock", "node.db"])
        #expect(shown.exit.status == 0)
        #expect(shown.output.contains("clock bound") && shown.output.contains("0 of 1 row is stamped ahead"))
        let restamp = ["clock", "node.db", "--restamp", "--at", "2026-01-01T00:00:00Z"]
        let refused = try execute(restamp)
        #expect(refused.exit.status == 1 && refused.output.contains("in use by another node"))
        node.stop()
        let done = try execute(restamp)
        #expect(done.exit.status == 0 && done.output.contains("Restamped 1 row of"))
        let copy = directory.path + "/node.db.before-restamp"
        #expect(try SQLiteFile(copy).rows("SELECT todo FROM todos") == ["text"])
        #expect(try FileManager.default.attributesOfItem(atPath: copy)[.posixPermissions] as? Int == 0o600)
        let again = try execute(restamp)
        #expect(again.exit.status == 1 && again.output.contains("before-restamp"))
    }

    @Test("a file that is no database is named, with status 1, and left as it was")
    func foreignDatabase() throws {
        let file = directory.appendingPathComponent("foreign.db")
        let bytes = Data("this is a letter, not a database, and long enough to be looked at twice".utf8)
        try bytes.write(to: file)
        let (exit, output) = try execute(["-db", "foreign.db", "-port", "0"])
        #expect(exit.status == 1)
        #expect(output.contains("foreign.db"))
        #expect(try Data(contentsOf: file) == bytes)
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted() == ["foreign.db", "out.log"])
    }

    @Test(
        "a port in use, for HTTP or for the cluster, is named in one sentence, with status 1",
        arguments: Transports.all)
    func portInUse(transport: String) async throws {
        let ports = try FreePorts.take(4)
        let first = try NodeProcess(
            [
                "-port", "\(ports[0])", "-bind-addr", "127.0.0.1:\(ports[1])", "-transport", transport,
                "-node-name", "a", "-db", "a.db",
            ], in: directory, log: "first.log")
        try await first.ready(at: HTTPClient(port: ports[0]))
        let (http, httpOutput) = try execute(["-port", "\(ports[0])", "-db", "b.db"])
        #expect(http.status == 1)
        #expect(httpOutput.contains("\(ports[0])"))
        let (cluster, clusterOutput) = try execute(
            [
                "-port", "\(ports[2])", "-bind-addr", "127.0.0.1:\(ports[1])", "-transport", transport,
                "-node-name", "b", "-db", "c.db",
            ])
        #expect(cluster.status == 1)
        #expect(clusterOutput.contains("127.0.0.1:\(ports[1])"))
        if transport == "zmq" {
            let (publishing, output) = try execute(
                [
                    "-port", "\(ports[2])", "-bind-addr", "127.0.0.1:\(ports[3])", "-transport", transport,
                    "-publish-addr", "127.0.0.1:\(ports[1])", "-node-name", "b", "-db", "d.db",
                ])
            #expect(publishing.status == 1)
            #expect(output.contains("127.0.0.1:\(ports[1])"))
        }
        let left = try FileManager.default.contentsOfDirectory(atPath: directory.path)
        #expect(["b.db", "c.db", "d.db"].allSatisfy { !left.contains($0) }, "a new file is left: \(left)")
        let (same, sameOutput) = try execute(["-port", "\(ports[2])", "-db", "a.db"])
        #expect(same.status == 1)
        #expect(sameOutput.contains("a.db"))
        first.stop()
    }

    @Test("SIGTERM and SIGINT end a node with status 0", arguments: [SIGTERM, SIGINT])
    func signals(number: Int32) async throws {
        let node = try await run(http())
        #expect(try await client.create("k").status == 201)
        node.stop(number)
        #expect(!FileManager.default.fileExists(atPath: directory.appendingPathComponent("node.db-wal").path))
    }

    private func execute(_ arguments: [String]) throws -> (exit: NodeProcess.Exit, output: String) {
        try? FileManager.default.removeItem(at: directory.appendingPathComponent("out.log"))
        let process = try NodeProcess(arguments, in: directory, log: "out.log")
        let exit = try #require(process.waitForExit(), "still running: \(process.output)")
        return (exit, process.output)
    }
}
