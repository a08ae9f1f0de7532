@testable import ACSReplicatedData
import Foundation
import Testing

@testable import ACSAPIValues
@testable import ACSCluster
@testable import ACSMembership
@testable import ACSOperations
@testable import ACSReplication
@testable import ACSServer
@testable import ACSStore
@testable import AutoClusterSync
@testable import TransportKit
@testable import TransportUDP
@testable import TransportZMQ

/// What is written about the memory of a node follows from the constants.
@Suite("Document of the memory")
struct MemoryDocumentTests {
    /// A bound as the document names it, and what it is in bytes with default settings.
    private struct Bound {
        var name: String
        var udp = 0
        var zmq = 0

        init(_ name: String, _ bytes: Int) { (self.name, udp, zmq) = (name, bytes, bytes) }
        init(_ name: String, udp: Int) { (self.name, self.udp) = (name, udp) }
        init(_ name: String, zmq: Int) { (self.name, self.zmq) = (name, zmq) }
    }

    private static let kibibyte = 1 << 10

    private static var common: [Bound] {
        let (http, replication) = (HTTPLimits(), ReplicationConfiguration())
        let walks = replication.maxServedReconciliations + replication.maxLedReconciliations
        return [
            Bound("`connections` × 32 KiB", http.maximumConnections * 32 * kibibyte),
            Bound("`connections` × `header_bytes`", http.maximumConnections * http.maximumHeaderBytes),
            Bound("`connections` × `HeldRequests.freeBytes`", http.maximumConnections * HeldRequests.freeBytes),
            Bound("2 × `HTTPLimits.maximumRequestBytes`", 2 * http.maximumRequestBytes),
            Bound("`HTTPLimits.maximumUnsentBytes`", http.maximumUnsentBytes),
            Bound("4 × `EventLimits.ringBytes`", 4 * EventLimits(http).ringBytes),
            Bound("2 × `LineWriter.usualBytes`", 2 * LineWriter.usualBytes),
            Bound("`StoreConfiguration.maxWaitingBytes`", StoreConfiguration(path: "").maxWaitingBytes),
            Bound("`OpenedStore.maxCommittedBytes`", OpenedStore.maxCommittedBytes),
            Bound(
                "`OpenedStore.cacheBytes` + `ReaderPool.maxThreadCount` × `Reader.cacheBytes`",
                OpenedStore.cacheBytes + ReaderPool.maxThreadCount * Reader.cacheBytes),
            Bound("`MembershipConfiguration.maxMembers` × 4 KiB", MembershipConfiguration().maxMembers * 4 * kibibyte),
            Bound(
                "`ReplicationConfiguration.maxStreams` × `StreamWindow.maxPending` × 16",
                replication.maxStreams * StreamWindow.maxPending * 16),
            Bound("`ReplicationConfiguration.maxRecentBytes`", replication.maxRecentBytes),
            Bound("`Reassembly.limit` × `Fragment.maxWholeBytes`", Reassembly.limit * Fragment.maxWholeBytes),
            Bound(
                "`DeltaInbox.maxParkedBytes` + `Rebuilding.maxRowBytes` + `ReplacedRegisters.maxBytes`",
                DeltaInbox.maxParkedBytes + Rebuilding.maxRowBytes + ReplacedRegisters.maxBytes),
            Bound("`ContestedMerges.maxBytes`", ContestedMerges.maxBytes),
            Bound("`PushQueues.maxBytes`", PushQueues.maxBytes),
            Bound(
                "\(walks) × (2 × `ReadLimit.maxBytes` + `ReadLimit.sortedBytes`)",
                walks * (2 * ReadLimit().maxBytes + ReadLimit().sortedBytes)),
            Bound("\(walks) × 8 MiB + 32 MiB", (walks * 8 + 32) << 20),
        ]
    }

    private static var ofUDP: [Bound] {
        let (udp, gossip) = (UDPTransportConfiguration(), GossipConfiguration())
        let exchangeBytes = ExchangePipe(maxMessageBytes: 1).windowBytes + ExchangeSession.maxMessageBytes
        return [
            Bound(
                "`maxMembershipArrivalBytes` + `maxReplicationArrivalBytes`",
                udp: udp.maxMembershipArrivalBytes + udp.maxReplicationArrivalBytes),
            Bound(
                "3 × (`maxMembershipBytes` + `maxReplicationBytes`)",
                udp: 3 * (gossip.maxMembershipBytes + gossip.maxReplicationBytes)),
            Bound("`DatagramLoop.batch` × `receiveCapacity`", udp: DatagramLoop.batch * DatagramLoop.receiveCapacity),
            Bound("`PacketFilter.maxStarts` × 8 KiB", udp: PacketFilter.maxStarts * Int(PacketWindow.numberCount) / 8),
            Bound(
                "(`handshakeTimeout` + 1 s) × `ForeignStreams.unprovenBytesPerSecond` + 4 MiB",
                udp: Int(udp.handshakeTimeout.components.seconds + 1) * ForeignStreams.unprovenBytesPerSecond
                    + (4 << 20)),
            Bound("4 × `maxExchanges` × (window + message)", udp: 4 * udp.maxExchanges * exchangeBytes),
            Bound(
                "(2 × `maxExchanges` + `maxHandshakes`) × 64 KiB",
                udp: (2 * udp.maxExchanges + udp.maxHandshakes) * 64 * kibibyte),
        ]
    }

    private static var ofZMQ: [Bound] {
        let zmq = ZMQTransportConfiguration()
        let broadcastBytes = Int(SocketKind.maxWaitingBroadcasts) * Publisher.maxFrameBytes
        return [
            Bound(
                "`maxMembershipArrivalBytes` + `maxReplicationArrivalBytes`",
                zmq: zmq.maxMembershipArrivalBytes + zmq.maxReplicationArrivalBytes),
            Bound("2 × `maxWaitingBytes`", zmq: 2 * zmq.maxWaitingBytes),
            Bound(
                "4 × `maxExchanges` × (window + message)",
                zmq: 4 * zmq.maxExchanges * (ExchangeStream.windowBytes + ExchangeStream.maxMessageBytes)),
            Bound(
                "2 × (`maxConnections` + `maxHandshakes`) × 32 KiB",
                zmq: 2 * (zmq.maxConnections + zmq.maxHandshakes) * 32 * kibibyte),
            Bound(
                "`maxConnections` × `Publisher.maxTopicBytes` × 512",
                zmq: zmq.maxConnections * Publisher.maxTopicBytes * 512),
            Bound(
                "2 × 2 × (`maxWaitingBroadcasts` × `Publisher.maxFrameBytes`"
                    + " + 2 × `UnicastQueue.maxBytes` + 2 × `LinkWindow.windowBytes`)",
                zmq: 4 * (broadcastBytes + 2 * UnicastQueue.maxBytes + 2 * LinkWindow.windowBytes)),
        ]
    }

    @Test("docs/internals/memory.md has each bound with its figure, and their sums")
    func table() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "../../docs/internals/memory.md")
        let rows = try String(contentsOf: file.standardized, encoding: .utf8).split(separator: "\n")
            .filter { $0.hasPrefix("| ") }
            .map { $0.split(separator: "|").map { $0.trimmingCharacters(in: [" "]) } }
        let bounds = Self.common + Self.ofUDP + Self.ofZMQ
        // Behind the names of the columns and the process at rest, and before the sums.
        try #require(rows.count == bounds.count + 3 && rows.allSatisfy { $0.count == 4 })
        for (row, bound) in zip(rows[2...], bounds) {
            #expect(row[1...] == [bound.name, Self.mebibytes(bound.udp), Self.mebibytes(bound.zmq)])
        }
        for column in 2...3 {
            let sum = rows[1..<(rows.count - 1)].reduce(0) { $0 + (Int($1[column]) ?? 0) }
            #expect(rows[rows.count - 1][column] == "**\(sum)**")
        }
    }

    /// Rounded up; nothing where there is nothing.
    private static func mebibytes(_ bytes: Int) -> String { bytes == 0 ? "" : "\((bytes + (1 << 20) - 1) >> 20)" }
}
