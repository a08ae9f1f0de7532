import ACSRuntime
import ACSTestSupport
import Foundation
import Testing

/// Floods that no option of libzmq bounds. `GuardTests` has the same for each kind of socket with a key.
@Suite("Floods over ZeroMQ", .serialized)
struct ZMTPFloodTests {
    @Test("A message without an end is counted, and keeps no member out", arguments: ZMTPConnection.Target.allCases)
    func endlessMessage(target: ZMTPConnection.Target) async throws {
        try await sendEndlessMessage(to: target, maxGrowthBytes: nil)
    }

    @Test("A message without an end takes no memory", arguments: ZMTPConnection.Target.allCases)
    func measuredEndlessMessage(target: ZMTPConnection.Target) async throws {
        try await sendEndlessMessage(to: target, maxGrowthBytes: 64 << 20)
    }

    private func sendEndlessMessage(to target: ZMTPConnection.Target, maxGrowthBytes: Int?) async throws {
        let cluster = try await Self.firstOfTwo()
        let figures = ProcessFigures(pid: try cluster.process(0).pid)
        let before = figures.peakResidentBytes
        // The XPUB takes no frame above 1 KiB.
        let frame = ZMTPAttacker.frame(flags: 1, [UInt8](repeating: 0x20, count: target == .publisher ? 1_000 : 65_536))
        let megabyte = Array(repeatElement(frame, count: (1 << 20) / frame.count).joined())
        let connection = try ZMTPConnection(to: target, of: cluster)
        var sentCount = 0
        while sentCount < 300, connection.send(megabyte) { sentCount += 1 }
        if let maxGrowthBytes { try #require(figures.peakResidentBytes - before < maxGrowthBytes) }
        if target == .routerBeforeHello || target == .publisher { #expect(sentCount < 300, "the connection ends") }
        try await cluster.eventually("the frames are counted") {
            let scrape = try await cluster[0].scrape()
            return ["malformed", "unsupported"].contains {
                scrape["acs_transport_dropped_messages_total{cause=\"\($0)\"}"] ?? 0 > 0
            }
        }
        try await Self.expectJoin(cluster)
    }

    /// libzmq answers the pings that it has read behind a full queue even after the connection has broken.
    @Test(
        "Connections that break behind a full queue do not end the node",
        arguments: [ZMTPConnection.Target.routerBeforeHello, .routerAfterHello, .publisher])
    func brokenWhileFull(target: ZMTPConnection.Target) async throws {
        let cluster = try await Self.firstOfTwo()
        let round = Array(repeatElement(ZMTPAttacker.frame(flags: 0, [6]), count: 20).joined()) + ZMTPConnection.ping
        let flood = Array(repeatElement(round, count: 300).joined())
        for _ in 0..<30 { try ZMTPConnection(to: target, of: cluster).send(flood) }
        try await Self.expectJoin(cluster)
    }

    /// Starts the first node, which keeps dialling the second.
    private static func firstOfTwo() async throws -> TestCluster {
        let cluster = try TestCluster(2, transport: "zmq", isBootstrap: true, hasPublishPorts: true)
        try cluster.start(0)
        try await cluster.ready(0)
        return cluster
    }

    private static func expectJoin(_ cluster: TestCluster) async throws {
        try await cluster[0].create("after", "x")
        try cluster.start(1)
        try await cluster.ready(1)
        try await cluster.converged(count: 1)
        #expect(cluster.running == [0, 1])
    }
}
