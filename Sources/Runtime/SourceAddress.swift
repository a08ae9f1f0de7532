internal import CACSSockets
internal import Glibc

/// The address from which this machine sends.
package enum SourceAddress {
    /// The host from which it would send to `host`, both as 4 or 16 bytes in network order. `nil` if there is no route.
    /// Nothing is sent.
    package static func towards(_ host: [UInt8], port: UInt16) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: 16)
        let count = cs_source_address(host, Int32(host.count), port, &bytes)
        return count > 0 ? Array(bytes[..<Int(count)]) : nil
    }

    /// Whether a socket cannot be bound to `host` now, because no interface has it. That includes an IPv6 address which
    /// the system lists already, and still checks for duplicates.
    package static func isMissing(_ host: [UInt8]) -> Bool {
        var port: UInt16 = 0
        let descriptor: Int32 = cs_bind_datagram(host, UInt8(host.count), 0, 0, &port)
        if descriptor >= 0 { close(descriptor) }
        return descriptor == -EADDRNOTAVAIL
    }
}
