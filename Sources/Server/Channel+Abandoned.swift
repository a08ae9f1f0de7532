internal import Glibc
internal import NIOCore

extension Channel {
    /// Whether the client has closed the connection, and its last bytes came more than half a second ago. They have
    /// waited in the system then, as while this process was stopped. The client may have repeated its request
    /// elsewhere, and gone on.
    var isAbandoned: Bool {
        get async {
            // Only TCP sockets can tell.
            guard let socket = self as? any SocketOptionProvider else { return false }
            guard let info = try? await socket.getTCPInfo().get() else { return !isActive }
            return Int(info.tcpi_state) != Int(TCP_ESTABLISHED) && info.tcpi_last_data_recv > 500
        }
    }
}
