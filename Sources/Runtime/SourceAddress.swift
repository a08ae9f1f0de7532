internal import CACSSockets

/// The address from which this machine sends.
package enum SourceAddress {
    /// The host from which it would send to `host`, both as 4 or 16 bytes in network order. `nil` if there is no route.
    /// Nothing is sent.
    package static func towards(_ host: [UInt8], port: UInt16) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: 16)
        let count = cs_source_address(host, Int32(host.count), port, &bytes)
        return count > 0 ? Array(bytes[..<Int(count)]) : nil
    }
}
