internal import Glibc
internal import NIOCore
internal import Synchronization

/// Tells whether the client of a connection has given up its request.
final class ClientPresence: Sendable {
    private static let patienceMilliseconds: UInt32 = 500

    private let channel: any Channel
    /// The uptime in nanoseconds until which the bytes that the system last reported count as recent. Later bytes are
    /// more recent still, so the system need not be asked before then.
    private let recentUntil: Atomic<UInt64> = Atomic(0)

    init(_ channel: any Channel) { self.channel = channel }

    /// Whether the client has closed the connection, and its last bytes came more than half a second ago. They have
    /// waited in the system then, as while this process was stopped. The client may have repeated its request
    /// elsewhere, and gone on.
    func isAbandoned() async -> Bool {
        let now: UInt64 = NIODeadline.now().uptimeNanoseconds
        if now < recentUntil.load(ordering: .relaxed) { return !channel.isActive }
        // Only TCP sockets can tell.
        guard let socket = channel as? any SocketOptionProvider else { return false }
        guard let info = try? await socket.getTCPInfo().get() else { return !channel.isActive }
        let age: UInt32 = info.tcpi_last_data_recv
        guard age <= Self.patienceMilliseconds else { return Int(info.tcpi_state) != Int(TCP_ESTABLISHED) }
        recentUntil.store(now + UInt64(Self.patienceMilliseconds - age) * 1_000_000, ordering: .relaxed)
        return false
    }
}
