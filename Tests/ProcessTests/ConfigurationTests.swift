import Foundation
import Testing

@Suite("Configuration of real nodes", .serialized, .timeLimit(.minutes(5)))
final class ConfigurationTests: SingleNode {
    @Test("A node waits for the late writers of its configuration and its tokens, and asks for the token")
    func pipes() async throws {
        let token = "abcdefghijklmnop"
        // A node that missed its configuration would take the default port, so the port is a flag too.
        let script = """
            mkfifo pipe
            (sleep 0.3; timeout 20 cp node.yaml pipe) &
            exec "$1" -port \(port) -config pipe < <(sleep 0.6; echo \(token))
            """
        let launcher = ["/bin/bash", "-c", script, "bash"]
        let node = try await run(http(", tokens_file: /dev/stdin"), launcher: launcher)
        #expect(try await client.get("/todos").status == 401)
        #expect(try await client.get("/todos", ["Authorization: Bearer \(token)"]).status == 200)
        node.stop()
    }

    @Test("The tests know each transport of the program")
    func knownTransports() throws {
        let file = directory.appendingPathComponent("other.yaml")
        try "node: {transport: {kind: other}}".write(to: file, atomically: true, encoding: .utf8)
        let refusal = try directory.command("check-config other.yaml", status: 2)
        let kinds = refusal.firstMatch(of: /one of (.*), found/)?.1.split(separator: ", ").map(String.init)
        #expect(kinds == Transports.all, "\(refusal)")
    }

    @Test("A running cluster changes its transport node by node with one word, and loses no write")
    func changedTransport() async throws {
        let cluster = try TestCluster(3, transport: "zmq", hasPublishPorts: true)
        try await cluster.startAll()
        // A node without todos would stay closed until all its seeds have the new transport.
        try await cluster[0].create("first", "written before the change")
        try await cluster.converged(count: 1)
        for index in 0..<3 {
            try cluster.configure(index, replacing: "kind: zmq", with: "kind: udp")
            // The first node of the new transport waits this long for the others.
            try cluster.configure(index, replacing: "join_timeout: 10.0", with: "join_timeout: 0.3")
            try cluster.stop(index)
            try cluster.start(index)
            try await cluster.ready(index)
            for writer in 0..<3 { try await cluster[writer].create("\(index)-\(writer)", "written during the change") }
        }
        try await cluster.settled()
        try await cluster.converged(count: 10)
        #expect(try await cluster[0].info().transport == "udp")
    }
}
