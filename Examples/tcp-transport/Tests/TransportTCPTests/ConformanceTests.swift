import Keys
import Testing
import Transport
import TransportConformance
import TransportKit
import TransportTCP
import TransportUDP

private let tcp = [TestedPlugin("tcp") { TCPFixture() }]
private let others = [TestedPlugin("udp") { PluginFixture(plugin: .udp) }]

@Suite("The TCP transport", .serialized)
struct ConformanceTests {
    @Test("The TCP transport keeps the promises of `Transport`", arguments: Conformance.cases(over: tcp))
    func promise(_ promise: ConformanceCase) async throws { try await promise.run() }

    @Test(
        "TCP and UDP recognise each other as different",
        arguments: Conformance.meetings(of: tcp, with: others) + Conformance.meetings(of: others, with: tcp))
    func meeting(_ meeting: ConformanceCase) async throws { try await meeting.run() }
}

private struct TCPFixture: TransportFixture {
    /// Connections come from ephemeral ports.
    let namesHostsOnly = true

    func makeNode(_ options: NodeOptions) throws(TransportError) -> any Transport {
        let key: ClusterKey? = if let bytes = options.key { try ClusterKey(bytes) } else { nil }
        return try TCPTransport(
            options.bindAddress, cluster: options.cluster, key: key,
            maxArrivalBytes: options.maxArrivalBytes ?? 16 << 20, maxConnections: options.maxExchanges ?? 512,
            dialTimeout: ConformanceTimes.dial)
    }
}

/// Another plugin, made as a program makes it. It is only dialled, and dials.
private struct PluginFixture: TransportFixture {
    let plugin: TransportPlugin

    func makeNode(_ options: NodeOptions) throws(TransportError) -> any Transport {
        let key: ClusterKey? = if let bytes = options.key { try ClusterKey(bytes) } else { nil }
        return try plugin.make(
            TransportSettings(
                bindAddress: options.bindAddress, cluster: options.cluster, key: key,
                membershipStreamEnd: TestMessage.end))
    }
}
