internal import ACSOperations
internal import NIOCore
internal import Synchronization

/// A connection in `ConnectionPlaces`: the network of its client, and the time since when it has had no request.
final class ConnectionPlace: Sendable {
    let network: ClientNetwork?
    let channel: any Channel
    private let requestCount = Atomic(0)
    private let idleSince = Atomic(NIODeadline.now().uptimeNanoseconds)

    init(_ channel: any Channel) {
        self.channel = channel
        network = channel.remoteAddress.flatMap { ClientNetwork($0) }
    }

    /// The time at which its last request ended, or the connection began; `nil` while there is a request.
    var idleStart: UInt64? { requestCount.load(ordering: .acquiring) == 0 ? idleSince.load(ordering: .relaxed) : nil }

    /// Call this when a request, or a stream of HTTP/2, begins. `begin` and `end` run on the connection's event loop.
    func begin() { requestCount.wrappingAdd(1, ordering: .releasing) }

    func end() {
        idleSince.store(NIODeadline.now().uptimeNanoseconds, ordering: .relaxed)
        requestCount.wrappingSubtract(1, ordering: .releasing)
    }

    /// Closes the connection. If a request has begun meanwhile, calls `stays` instead.
    func closeIfIdle(else stays: @escaping @Sendable () -> Void) {
        channel.eventLoop.execute {
            if self.idleStart == nil, self.channel.isActive { stays() } else { self.close() }
        }
    }

    func close() {
        // Over TLS, an orderly end would wait for the client. Without TLS, no handler takes this event.
        channel.triggerUserOutboundEvent(TLSConnectionGuard.Cut(), promise: nil)
        channel.close(promise: nil)
    }
}
