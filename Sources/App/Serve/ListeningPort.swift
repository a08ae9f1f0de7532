internal import ServiceLifecycle
internal import Transport

/// Waits for the port of a listener. The node does not join a cluster before it has the port.
final class ListeningPort: Sendable {
    private let ports = BatchQueue<UInt16>(maxCount: 1)

    func announce(_ port: UInt16) { ports.append([port]) }

    /// `nil` if the node is told to stop first. This also happens if the port cannot be bound.
    func port() async -> UInt16? {
        await withGracefulShutdownHandler {
            await self.ports.next()?.first
        } onGracefulShutdown: {
            self.ports.finish()
        }
    }
}
