internal import ACSRuntime
package import NIOCore

extension SocketAddress {
    /// Asks the name service only for a name, and on a thread of its own.
    package init(listeningAt host: String, port: UInt16) async throws {
        if let parsed = try? SocketAddress(ipAddress: host, port: Int(port)) {
            self = parsed
        } else {
            self = try await Blocking.run { try SocketAddress.makeAddressResolvingHost(host, port: Int(port)) }
        }
    }
}
