import ACSRuntime
import ACSTestSupport
import Foundation
import Testing

/// Nodes that may have few descriptors, and strangers who try to take them all.
@Suite("Few descriptors", .serialized)
struct DescriptorTests {
    @Test(
        "Members still come and go while strangers use up a node's descriptors", arguments: Transports.all,
        [false, true])
    func strangers(transport: String, isSealed: Bool) async throws {
        try await useUpDescriptors(transport: transport, isSealed: isSealed) { _ in }
    }

    @Test("That node stays idle, and warns once", arguments: Transports.all, [false, true])
    func measuredStrangers(transport: String, isSealed: Bool) async throws {
        let log: String = try await useUpDescriptors(transport: transport, isSealed: isSealed) { node in
            let share = try await node.processorShare(during: .seconds(3))
            #expect(share < 0.5)
        }
        // However many connections it turns away, the operator reads it once.
        #expect(log.components(separatedBy: "short of file descriptors").count == 2)
    }

    /// Calls `meanwhile` with the node while the strangers are connected. Returns the node's log.
    @discardableResult
    private func useUpDescriptors(
        transport: String, isSealed: Bool, meanwhile: (NodeProcess) async throws -> Void
    ) async throws -> String {
        let cluster = try TestCluster(
            3, transport: transport, keys: { _ in isSealed ? ClusterTests.key(3) : "" }, hasPublishPorts: true)
        for index in 0..<3 {
            cluster.launchers[index] = ["/bin/sh", "-c", "ulimit -n 256 && exec \"$@\"", "node"]
        }
        try await cluster.startAll()
        let ports = [cluster.members[0].port, cluster.members[0].publishPort].compactMap(\.self)
        var strangers: [Int32] = []
        defer { for stranger in strangers { close(stranger) } }
        for number in 0..<600 {
            if let stranger = Loopback.connect(ports[number % ports.count]) { strangers.append(stranger) }
        }
        try await cluster.eventually("the node notices it") {
            // A scrape needs a descriptor too, and may be turned away now.
            try cluster.process(0).output.contains("short of file descriptors")
        }
        // While all strangers are connected, a member restarts, which has to be dialled and dials itself.
        cluster.crash(2)
        // The client needs a descriptor too: it may get 503, and come again.
        try await cluster.eventually("the node takes a write") {
            (try? await cluster[0].create("while", "one is away")) != nil
        }
        try cluster.start(2)
        try await cluster.allReady()
        try await cluster[2].create("after", "it is back")
        // The last step of this comparison lists the todos, and may get 503 like any other client.
        try await cluster.eventually("the nodes have the same todos") {
            try await cluster.converged(count: 2)
            return true
        }
        try await meanwhile(cluster.process(0))
        strangers.forEach { close($0) }
        strangers = []
        try await cluster.eventually("there is room for a scrape") {
            try await cluster[0].client.get("/metrics").status == 200
        }
        #expect(try await cluster[0].scrape()["acs_transport_refusals_total{reason=\"out_of_descriptors\"}"] ?? 0 > 0)
        return try cluster.process(0).output
    }

    @Test(
        "Clients of the REST API leave the last descriptors to members, which still come and go",
        arguments: Transports.all)
    func clients(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport)
        cluster.launchers[0] = ["/bin/sh", "-c", "ulimit -n 256 && exec \"$@\"", "node"]
        let admin = try FreePorts.take(1)[0]
        try cluster.configure(0, replacing: "http: {", with: "http: { admin: \"127.0.0.1:\(admin)\",")
        try await cluster.startAll()
        let crowds = [HTTPAttacker(port: cluster.members[0].httpPort), HTTPAttacker(port: admin)]
        let unfinished = Array("POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{".utf8)
        let figures = ProcessFigures(pid: try cluster.process(0).pid)
        for number in 0..<300 {
            for crowd in crowds { crowd.open(from: 2 + number % 50, number < 150 ? unfinished : []) }
        }
        try await cluster.eventually("they are there") { figures.descriptorCount > 170 }
        cluster.crash(2)
        try cluster.start(2)
        try await cluster.allReady()
        try await cluster[2].create("after", "it is back")
        var most = 0
        try await cluster.eventually("the node has it") {
            most = max(most, figures.descriptorCount)
            return try await cluster[0].info().todo_count == 1
        }
        // The last quarter is the reserve. Guests take some of it, and so do closed connections that are not gone yet.
        #expect(most < 240, "\(most) descriptors")
    }
}
