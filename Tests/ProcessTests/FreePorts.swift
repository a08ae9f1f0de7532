import Foundation
import Synchronization
import Testing

/// Ports for nodes. Several processes with tests may share the machine's network, and a port is free while its node
/// restarts. So each process has a thousand ports for itself.
enum FreePorts {
    /// The first port stays bound while this process runs, which keeps other processes out of the thousand.
    private static let own: Range<Int>? = stride(from: 20_000, to: 32_000, by: 1_000).shuffled()
        .first { bound($0, SOCK_STREAM) != nil }.map { $0 + 1..<$0 + 1_000 }

    /// Ports are given out in turn: a port stays free until its node starts, and other tests run meanwhile.
    private static let turn = Atomic(0)

    /// Ports that are free now, for UDP and TCP.
    static func take(_ count: Int) throws -> [Int] {
        let own = try #require(own, "other processes use all ports from 20000 to 32000")
        var ports: [Int] = []
        for _ in own where ports.count < count {
            let port = own.lowerBound + turn.add(1, ordering: .relaxed).newValue % own.count
            if !ports.contains(port), isFree(port, SOCK_STREAM), isFree(port, SOCK_DGRAM) { ports.append(port) }
        }
        try #require(ports.count == count, "too few ports are free")
        return ports
    }

    private static func isFree(_ port: Int, _ type: __socket_type) -> Bool {
        guard let descriptor = bound(port, type) else { return false }
        close(descriptor)
        return true
    }

    /// A socket that is bound to the port; `nil`: another one is.
    private static func bound(_ port: Int, _ type: __socket_type) -> Int32? {
        let descriptor = socket(AF_INET, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = in_port_t(UInt16(port)).bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        let code = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard code != 0 else { return descriptor }
        close(descriptor)
        return nil
    }
}
