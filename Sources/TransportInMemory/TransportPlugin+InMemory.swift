internal import Keys
internal import Transport
public import TransportKit

extension TransportPlugin {
    /// The transport `memory`, for tests: nodes of one process reach each other over `network`, and no socket is opened.
    /// Give the nodes addresses such as `127.0.0.1:1`.
    public static func inMemory(_ network: InMemoryNetwork) -> TransportPlugin {
        TransportPlugin(kind: "memory") { settings throws(TransportError) in
            var configuration: InMemoryConfiguration = InMemoryConfiguration()
            configuration.cluster = settings.cluster
            configuration.key = settings.key?.subkey(for: .packets, of: settings.cluster).withBytes {
                Array(UnsafeBufferPointer(start: $0, count: ClusterKey.byteCount))
            }
            return try network.bind(settings.bindAddress, configuration: configuration)
        }
    }
}
