import ACSTestSupport
import Foundation
import Testing

/// Real nodes on hosts of their own, whose network silently drops packets. A cut lasts 12 s, longer than it takes to
/// declare a member failed and a connection dead. `AUTO_CLUSTER_SYNC_CUT_SECONDS` sets another duration.
@Suite("Cut network", .serialized, .needsNamespaces)
struct PartitionTests {
    static let seconds = Double(ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_CUT_SECONDS"] ?? "") ?? 12

    @Test(
        "two of three nodes that cannot reach each other both take writes, and agree after the cut",
        arguments: Transports.all)
    func twoOfThree(transport: String) async throws {
        try await cut([0, 1], transport: transport)
    }

    @Test(
        "three nodes that are all cut off take writes, see the others fail, and agree after the cut",
        arguments: Transports.all)
    func allApart(transport: String) async throws {
        try await cut([0, 1, 2], transport: transport)
    }

    @Test("they see the others fail during the cut, and agree within 5 s after it", arguments: Transports.all)
    func measuredAllApart(transport: String) async throws {
        try await cut([0, 1, 2], transport: transport, isTimed: true)
    }

    private func cut(_ hosts: [Int], transport: String, isTimed: Bool = false) async throws {
        let network = try TestNetwork(3)
        let cluster = try TestCluster(3, transport: transport, network: network)
        try cluster.addRecordLoad()
        try await cluster.startAll()
        for index in 0..<30 { try await cluster.write("before-\(index)", on: index % 3) }
        try await cluster.converged(count: 30)
        let pids = try (0..<3).map { try cluster.process($0).pid }

        try network.cut(hosts)
        var count = 30
        var round = 0
        let end = ContinuousClock.now + .seconds(Self.seconds)
        while ContinuousClock.now < end {
            for host in hosts {
                try await cluster.write("on-\(host)-\(round)", on: host)
                try await cluster[host].update("before-\(round % 10)", ["todo": "by \(host) in round \(round)"])
                count += 1
            }
            round += 1
            try await Task.sleep(for: .milliseconds(50))
        }
        for host in hosts { try await cluster[host].delete("before-\(10 + host)") }
        count -= hosts.count
        if hosts.count == 3 {
            // The cut was real: all fingerprints differ, and each node sees only itself alive.
            let infos = try await (0..<3).asyncMap { try await cluster[$0].info() }
            #expect(Set(infos.map(\.fingerprint)).count == 3)
            for (index, first) in infos.enumerated() {
                var info = first
                func isAlone() -> Bool {
                    info.members.allSatisfy { ($0.name == info.node_name) == ($0.status == "alive") }
                }
                if isTimed { #expect(isAlone(), "\(info)") }
                try await cluster.eventually("node \(index + 1) sees the others fail") {
                    info = try await cluster[index].info()
                    return isAlone()
                }
            }
        }

        try network.heal()
        try await cluster.converged(count: count, within: isTimed ? .seconds(5) : Patience.time)
        try await cluster.settled()
        for index in 0..<3 {
            let process = try cluster.process(index)
            #expect(process.isRunning && process.pid == pids[index], "not restarted")
        }
    }
}
