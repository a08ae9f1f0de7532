import ACSCluster
import ACSMembership
@testable import ACSNodeConfiguration
@testable import ACSREST
@testable import ACSReplication
import ACSRuntime
import ACSStore
import ACSTestSupport
import NIOConcurrencyHelpers
import Testing
import Transport

@testable import ACSOperations
@testable import AutoClusterSync

@Suite("Metrics of a node")
struct MetricsTests {
    @Test("Every metric has a name by Prometheus' rules, a name and a help text of its own, and a complete sentence")
    func names() {
        let metrics = NodeMetrics.all
        for metric in metrics {
            #expect(metric.name.wholeMatch(of: /(acs|http|process|prometheus)(_[a-z]+)+/) != nil, "\(metric.name)")
            #expect((metric.kind == .counter) == metric.name.hasSuffix("_total"), "\(metric.name)")
            #expect(metric.help.hasSuffix("."), "\(metric.name)")
        }
        #expect(Set(metrics.map(\.name)).count == metrics.count && Set(metrics.map(\.help)).count == metrics.count)
    }

    @Test("A node that stands alone shows every metric, at zero where it has no peers")
    func standsAlone() {
        var figures = NodeFigures.empty
        (figures.isReady, figures.isSynced) = (true, true)
        let scrape = Scrape(figures)
        for metric in NodeMetrics.all {
            #expect(scrape.text.contains("# TYPE \(metric.name) \(metric.kind.rawValue)\n"), "\(metric.name)")
        }
        #expect(scrape["acs_replication_ready"] == 1 && scrape["acs_replication_synced"] == 1)
        #expect(scrape[#"acs_build_info{version="\#(BuildInfo.version)",transport="none"}"#] == 1)
        #expect(scrape[#"acs_membership_members{state="alive"}"#] == 0)
        #expect(scrape[#"acs_transport_dropped_messages_total{cause="send_queue_full"}"#] == 0)
        #expect(scrape[#"acs_transport_refusals_total{reason="too_many_exchanges"}"#] == 0)
        #expect(!scrape.text.contains("acs_replication_lag_seconds{"))
    }

    @Test("Each figure of replication goes to a metric of its own")
    func eachFigure() {
        let before = Scrape(.sample)
        var figures = NodeFigures.sample
        let stats: [WritableKeyPath<ReplicationStats, Int>] = [
            \.sentMessages, \.pushedMessages, \.sentRows, \.receivedMessages, \.receivedRows, \.duplicateMessages,
            \.foreignMessages, \.malformedMessages, \.unknownVersions, \.unknownRecords, \.relayedMessages,
            \.mergedRows, \.aheadRows, \.failedMerges, \.gaps, \.pulledGaps, \.sentPulls, \.receivedPulls,
            \.answeredPulls, \.startedReconciliations, \.productiveReconciliations, \.failedReconciliations,
            \.servedReconciliations, \.reconciledRowsSent,
            \.reconciledRowsReceived, \.reconciliationRoundTrips,
        ]
        for (index, path) in stats.enumerated() { figures.replication.stats[keyPath: path] = 10_000 + index }
        let lines = Set(Scrape(figures).text.split(separator: "\n")).subtracting(before.text.split(separator: "\n"))
        let values = lines.compactMap { line in line.split(separator: " ").last.flatMap { Int($0) } }
        #expect(values.sorted() == (0..<stats.count).map { 10_000 + $0 })
    }

    @Test("Figures of the transport go to the metric and the channel that they are about")
    func transport() {
        var figures = NodeFigures.sample
        figures.transport.replication.sent = .init(messages: 3, bytes: 300)
        figures.transport.drops = [.lost: 4]
        let scrape = Scrape(figures)
        #expect(scrape[#"acs_transport_sent_bytes_total{channel="replication"}"#] == 300)
        #expect(scrape[#"acs_transport_sent_messages_total{channel="replication"}"#] == 3)
        #expect(scrape[#"acs_transport_sent_bytes_total{channel="membership"}"#] == 0)
        #expect(scrape[#"acs_transport_dropped_messages_total{cause="lost"}"#] == 4)
    }

    @Test("A peer has a lag after its first heartbeat, under its name or else its id, and never a negative one")
    func peers() {
        var figures = NodeFigures.sample
        #expect(Scrape(figures).lag("b") == 1.5 && Scrape(figures).lag("c") == nil)
        figures.replication.peers[1].lag = .zero
        figures.replication.peers[0].lag = .seconds(-1)
        #expect(Scrape(figures).lag("b") == 0 && Scrape(figures).lag("c") == 0)
        figures.membership.names[NodeID(2)] = "b\"2"
        figures.membership.names[NodeID(3)] = nil
        #expect(Scrape(figures).lag(#"b\"2"#) == 0 && Scrape(figures).lag("\(NodeID(3))") == 0)
    }

    @Test("One scrape at a time asks the node; requests that come meanwhile get its answer")
    func oneAtATime() async throws {
        let gate = BatchQueue<Void>(maxCount: 1)
        let reads = NIOLockedValueBox(0)
        let collector = MetricsCollector {
            reads.withLockedValue { $0 += 1 }
            _ = await gate.next()
            return .empty
        }
        let answers = try await withThrowingTaskGroup(of: [UInt8].self) { group in
            for _ in 0..<20 { group.addTask { await collector.scrape() } }
            do {
                defer { gate.append([()]) }
                try await eventually("all others wait") { await collector.waitingCount == 19 }
            }
            return try await group.reduce(into: Set()) { $0.insert($1) }
        }
        #expect(answers.count == 1 && reads.withLockedValue { $0 } == 1)
        gate.append([()])
        _ = await collector.scrape()
        #expect(reads.withLockedValue { $0 } == 2)
    }

    @Test("The kernel's figures of this process are plausible, and processor time moves")
    func system() {
        var figures = SystemFigures()
        figures.readProcess()
        #expect(figures.residentBytes > 1 << 20 && figures.virtualBytes > figures.residentBytes)
        #expect(figures.threads >= 1 && figures.openDescriptors >= 3)
        #expect(figures.maxDescriptors >= Int64(figures.openDescriptors))
        let now = Double(WallClock.milliseconds()) / 1_000
        #expect(figures.startTime > now - 100_000 && figures.startTime <= now + 1)
        let before = figures.processorSeconds
        let deadline = ContinuousClock.now + .seconds(10)
        while figures.processorSeconds <= before, ContinuousClock.now < deadline { figures.readProcess() }
        #expect(figures.processorSeconds > before)
    }
}

extension Scrape {
    init(_ figures: NodeFigures) {
        self.init(String(decoding: TextFormat.text(NodeMetrics.all, figures), as: UTF8.self))
    }

    /// Has the figures of requests only.
    init(_ http: HTTPMetrics) { self.init(NodeFigures(http: http, commits: CommitMetrics())) }

    func lag(_ peer: String) -> Double? { self["acs_replication_lag_seconds{peer=\"\(peer)\"}"] }
}

extension NodeFigures {
    static var empty: Self {
        NodeFigures(http: HTTPMetrics(API(title: "t", version: "1", endpoints: [])), commits: CommitMetrics())
    }

    /// A node with two peers. One of them has not sent a heartbeat.
    static var sample: Self {
        var figures = NodeFigures.empty
        figures.replication.stats.mergedRows = 10
        figures.replication.traffic = ExchangeTraffic(sentBytes: 5, receivedBytes: 6)
        figures.replication.peers = [
            PeerReplicationStatus(nodeID: NodeID(2), lag: .milliseconds(1_500)),
            PeerReplicationStatus(nodeID: NodeID(3), lag: nil),
        ]
        figures.membership.stats.probes = 7
        figures.membership.members = [.alive: 3]
        figures.membership.names = [NodeID(2): "b", NodeID(3): "c"]
        return figures
    }
}
