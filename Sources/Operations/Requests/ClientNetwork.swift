package import NIOCore

/// The unit that counts as one client: an IPv4 address, or the first 64 bits of an IPv6 address. A single machine may
/// choose the other 64 bits (RFC 4291 §2.5.4).
package enum ClientNetwork: Hashable, Sendable {
    case v4(UInt32)
    /// The first 64 bits.
    case v6(UInt64)

    /// `nil` for an address without IP. Reads the bytes of the system's structure: this runs several times for each
    /// request, and formatting an address as text takes a microsecond.
    package init?(_ address: SocketAddress) {
        let found: Self? = address.withSockAddr { pointer, length in
            let bytes = UnsafeRawBufferPointer(start: pointer, count: length)
            func number<Number: FixedWidthInteger>(at offset: Int) -> Number {
                Number(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Number.self))
            }
            switch address {
            // `sockaddr_in`: family, port, address.
            case .v4: return .v4(number(at: 4))
            // `sockaddr_in6`: family, port, flow, address. A listener for both families sees an IPv4 client as
            // `::ffff:a.b.c.d` (RFC 4291 §2.5.5.2).
            case .v6:
                let (high, middle, low): (UInt64, UInt32, UInt32) = (number(at: 8), number(at: 16), number(at: 20))
                return high == 0 && middle == 0xffff ? .v4(low) : .v6(high)
            case .unixDomainSocket: return nil
            }
        }
        guard let found else { return nil }
        self = found
    }
}
