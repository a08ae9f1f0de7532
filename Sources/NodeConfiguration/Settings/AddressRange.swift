package import NIOCore

/// The addresses of a network, such as `10.79.46.0/24` or `fd00::/8`. An IPv4 address counts as `::ffff:a.b.c.d`.
package struct AddressRange: Sendable, Equatable {
    /// Also the clients whose address is not known.
    package static let all: AddressRange = AddressRange(bits: 0, mask: 0)

    private let bits: UInt128
    private let mask: UInt128

    private init(bits: UInt128, mask: UInt128) {
        self.bits = bits & mask
        self.mask = mask
    }

    /// An address, with or without the length of a prefix.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let address = try? SocketAddress(ipAddress: String(parts[0]), port: 0), let bits = Self.bits(of: address)
        else { return nil }
        let width: UInt8 = address.protocol == .inet ? 32 : 128
        guard let length = parts.count == 1 ? width : UInt8(parts[1]), length <= width else { return nil }
        self.init(bits: bits, mask: .max << (width - length))
    }

    package func contains(_ address: SocketAddress?) -> Bool {
        self == .all || address.flatMap(Self.bits).map { $0 & mask == bits } == true
    }

    private static func bits(of address: SocketAddress) -> UInt128? {
        address.withSockAddr { pointer, length in
            let bytes = UnsafeRawBufferPointer(start: pointer, count: length)
            // The offsets are those of the address in `sockaddr_in` and `sockaddr_in6`.
            return switch address {
            case .v4: 0xffff << 32 | UInt128(bytes.loadUnaligned(fromByteOffset: 4, as: UInt32.self).bigEndian)
            case .v6: bytes.loadUnaligned(fromByteOffset: 8, as: UInt128.self).bigEndian
            case .unixDomainSocket: nil
            }
        }
    }
}

extension ValueRule<[AddressRange]> {
    static var clearNetworks: Self {
        Self(expectation: "true, false, or an address or a network such as 10.0.0.0/24", noun: "network") { text in
            ValueRule<Bool>.flag.parse(text).map { $0 ? [.all] : [] } ?? AddressRange(text).map { [$0] }
        }
    }
}
