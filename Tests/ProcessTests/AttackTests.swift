import ACSRuntime
import ACSTestSupport
import Foundation
import Testing
import Transport

/// Attacks on the ports of a running cluster. `AUTO_CLUSTER_SYNC_ATTACK_SECONDS` sets how long each lasts.
@Suite("Attack on the ports", .serialized)
struct AttackTests {
    private static let seconds = ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_ATTACK_SECONDS"]
        .flatMap { Double($0) }
    private static let minRoundCount: Int = 30

    @Test("random bytes and mutated messages do no harm to a cluster without a key", arguments: Transports.all)
    func rubbish(transport: String) async throws {
        try await forgetsInventedMembers(sendRubbish(transport: transport, isSealed: false).cluster)
    }

    @Test("they do no harm with a key, and neither do replayed packets", arguments: Transports.all)
    func sealedRubbish(transport: String) async throws {
        try await forgetsInventedMembers(sendRubbish(transport: transport, isSealed: true, seconds: 3).cluster)
    }

    @Test("they take little memory, and do no harm with a key", arguments: Transports.all, [false, true])
    func measuredRubbish(transport: String, isSealed: Bool) async throws {
        let (cluster, peakBytes) = try await sendRubbish(transport: transport, isSealed: isSealed)
        #expect(peakBytes < 200_000_000)
        if isSealed { try await forgetsInventedMembers(cluster) }
    }

    private func sendRubbish(
        transport: String, isSealed: Bool, seconds usual: Double = 15
    ) async throws -> (cluster: TestCluster, peakBytes: Int) {
        let seconds = Self.seconds ?? usual
        let cluster = try TestCluster(
            3, transport: transport, keys: { _ in isSealed ? ClusterTests.key(3) : "" }, hasPublishPorts: true)
        try await cluster.startAll()
        for index in 0..<20 { try await cluster[index % 3].create("before-\(index)", "x") }
        let pids = try (0..<3).map { try cluster.process($0).pid }
        let attacker = try Self.attacker(of: cluster)
        var resident: [Int] = []
        var count = 20
        let start = ContinuousClock.now
        // A busy machine makes few rounds in that time.
        while ContinuousClock.now - start < .seconds(seconds) || count < 20 + Self.minRoundCount {
            attacker.attack()
            try await cluster[count % 3].create("during-\(count)", "x")
            count += 1
            if ContinuousClock.now - start > .seconds(seconds / 2) {
                resident.append(try (0..<3).map { try cluster.process($0).residentBytes }.max() ?? 0)
            }
            try await Task.sleep(for: .milliseconds(5))
        }
        try await cluster.allReady()
        try await cluster.converged(count: count)
        // Forged stream numbers have cut off no node: new writes of each node still reach all others.
        for index in 0..<3 {
            try await cluster[index].create("after-\(index)", "x")
            count += 1
        }
        try await cluster.converged(count: count)
        #expect(try (0..<3).map { try cluster.process($0).pid } == pids, "no node has died")
        #expect(attacker.sentCount > 300)
        if isSealed, let recorder = (attacker as? UDPAttacker)?.recorder {
            let replayed = #"acs_transport_dropped_messages_total{cause="replayed"}"#
            let counts = try await (0..<3).asyncMap { try await cluster[$0].scrape()[replayed] ?? 0 }
            #expect(recorder.sentCount > 300 && counts.allSatisfy { $0 > 50 }, "\(counts) of \(recorder.sentCount)")
        }
        return (cluster, resident.max() ?? .max)
    }

    /// Nodes may list invented members for a while.
    private func forgetsInventedMembers(_ cluster: TestCluster) async throws {
        for index in 0..<3 {
            try await cluster.eventually("only real members on node \(index + 1)") {
                let members = try await cluster[index].info().members
                return members.count == 3 && members.allSatisfy { $0.status == "alive" }
            }
        }
    }
}

extension AttackTests {
    @Test(
        "under all attacks at once nodes stay within the stated memory, and todos still reach all nodes",
        arguments: Transports.all)
    func measuredEverything(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, hasPublishPorts: true)
        // The largest limit for one body that a configuration may set. Only the limit for all requests together
        // remains.
        for index in 0..<3 {
            try cluster.configure(index, replacing: "http: {", with: "http: { limits: { body_bytes: 16777216 },")
        }
        try await cluster.startAll()
        let nodes = try (0..<3).map { ProcessFigures(pid: try cluster.process($0).pid) }
        let stated = try Self.statedBytes(transport)
        #expect(nodes.allSatisfy { $0.residentBytes < stated.atRest }, "\(nodes.map(\.residentBytes)) bytes at rest")
        let longest = String(repeating: "\u{1D11E}", count: 500)
        var count = 0
        while count < 100 {
            try await cluster[count % 3].create("before-\(count)", longest)
            count += 1
        }
        let attacker = try Self.attacker(of: cluster)
        // All requests go to one node: without its bounds it would exceed the stated sum within half a minute.
        var crowd = HTTPAttacker(port: cluster.members[0].httpPort)
        let end = ContinuousClock.now + .seconds(Self.seconds ?? 10)
        while ContinuousClock.now < end {
            attacker.attack()
            if crowd.count > 250 { crowd = HTTPAttacker(port: cluster.members[0].httpPort) }
            for request in [Self.body, Self.body, Self.body, Self.unfinished[count % Self.unfinished.count]] {
                crowd.open(from: 2 + crowd.count % 8, request)
            }
            let name = "during-\(count)"
            try await cluster[count % 3].create(name, "x")
            count += 1
            guard count % 10 == 0 else { continue }
            try await cluster.eventually("\(name) reaches all nodes") {
                try await (0..<3).asyncMap { try await cluster[$0].todo(name) }.allSatisfy { $0 != nil }
            }
        }
        try await cluster.converged(count: count)
        let most = nodes.map(\.peakResidentBytes)
        #expect(most.allSatisfy { $0 > 0 && $0 < stated.sum }, "\(most) bytes")
    }

    /// An empty connection, a header without an end, and a request for a list whose answer is never read.
    private static let unfinished: [[UInt8]] = [
        [], Array("GET /todos HTTP/1.1\r\nHost: x\r\nX: ".utf8) + [UInt8](repeating: 0x61, count: 10_000),
        Array("GET /todos HTTP/1.1\r\nHost: x\r\n\r\n".utf8),
    ]

    /// A request without its last byte.
    private static let body =
        Array("POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: 16000000\r\n\r\n".utf8)
        + [UInt8](repeating: 0x20, count: 15_999_999)

    /// The first and the last row of docs/internals/memory.md: a node at rest, and the sum. `MemoryDocumentTests`
    /// compares the table with the constants.
    private static func statedBytes(_ transport: String) throws -> (atRest: Int, sum: Int) {
        let page = try String(contentsOfFile: Promtool.file("docs/internals/memory.md"), encoding: .utf8)
        let rows = page.split(separator: "\n").filter { $0.hasPrefix("| ") }
            .map { $0.split(separator: "|").map { $0.trimmingCharacters(in: [" ", "*"]) } }
        let column = try #require(rows.first?.firstIndex(of: transport))
        let atRest = try #require(Int(rows[1][column]))
        let sum = try #require(Int(rows[rows.count - 1][column]))
        return (atRest << 20, sum << 20)
    }

    /// The attacker for the cluster's transport, at all ports by which nodes reach each other.
    private static func attacker(of cluster: TestCluster) throws -> any Attacker {
        let members = cluster.members
        let nodeIDs = try members.indices.map { try nodeID(in: cluster.database($0)) }
        return members[0].transport == "zmq"
            ? ZMTPAttacker(ports: members.flatMap { [$0.port] + [$0.publishPort].compactMap(\.self) }, nodeIDs)
            : UDPAttacker(ports: members.map(\.port), nodeIDs)
    }

    /// The node's id. An eavesdropper could read it in any heartbeat.
    private static func nodeID(in database: SQLiteFile) throws -> NodeID {
        let digits = try database.rows("SELECT printf('%016x', node_id) FROM node").first ?? ""
        return try #require(NodeID(digits))
    }
}
