import ACSTestSupport
import Foundation
import Testing

@Suite("probe --synced", .serialized)
struct ProbeTests {
    @Test("It succeeds only for a node that is ready and synced, also at the listener for probes")
    func synced() async throws {
        let cluster = try TestCluster(2, transport: "udp", joinTimeout: 1)
        let adminPort = try FreePorts.take(1)[0]
        try cluster.configure(0, replacing: "http: {", with: "http: { admin: \"127.0.0.1:\(adminPort)\",")
        let lines = [cluster[0].client, HTTPClient(port: adminPort)].map { "probe --synced \($0.urlOption)" }
        #expect(try cluster.directory.command(lines[0], status: 1).contains("no answer"))
        try await cluster.startAll()
        try await cluster[0].create("a", "x")
        try await cluster.converged(count: 1)
        for index in 0..<2 { cluster.crash(index) }

        // The node opens after `join_timeout`, and cannot know what the other one has.
        try cluster.start(0)
        try await cluster.ready(0)
        try cluster.directory.command("probe \(cluster[0].client.urlOption)")
        for line in lines {
            #expect(try cluster.directory.command(line, status: 1).contains("not synced. It waits for"))
        }

        try cluster.start(1)
        try await cluster.settled()
        for line in lines { #expect(try cluster.directory.command(line) == "The node is ready and synced.\n") }
    }
}
