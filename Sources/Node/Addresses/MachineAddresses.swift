internal import ACSRuntime
internal import Glibc
internal import NIOCore
package import Transport

/// Finds the addresses at which this machine can be reached.
package enum MachineAddresses {
    /// The address from which the system would send to `target`, with `port`; `nil` if there is no route.
    package static func source(towards target: PeerAddress, port: UInt16) -> PeerAddress? {
        guard let host = SourceAddress.towards(target.hostBytes, port: target.port) else { return nil }
        return PeerAddress(hostBytes: host[...], port: port).flatMap { $0.isUnspecified ? nil : $0 }
    }

    /// All addresses that lead to a node bound at `bound`, IPv4 first; `nil` if the system cannot list them, for
    /// example without descriptors. Link-local IPv6 addresses are left out, since other machines cannot use them.
    package static func all(bound: PeerAddress) -> [PeerAddress]? {
        guard bound.isUnspecified else { return [bound] }
        guard let devices = try? System.enumerateDevices(), !devices.isEmpty else { return nil }
        let texts = devices.compactMap { $0.address?.ipAddress }
        return texts.filter { !$0.hasPrefix("fe80") }
            .compactMap { PeerAddress($0.contains(":") ? "[\($0)]:\(bound.port)" : "\($0):\(bound.port)") }.sorted()
    }

    /// Replaces `::`, which stands for every address of the machine, by `0.0.0.0` on a machine without IPv6.
    package static func usable(_ host: String) -> String {
        guard host == "::" else { return host }
        let descriptor = socket(AF_INET6, Int32(SOCK_DGRAM.rawValue), 0)
        guard descriptor >= 0 else { return "0.0.0.0" }
        close(descriptor)
        return host
    }

    /// Whether a socket cannot be bound to the host of `address` now, because no interface has it.
    package static func isMissing(_ address: PeerAddress) -> Bool { SourceAddress.isMissing(address.hostBytes) }

    /// Whether this machine has the host of `address`. Also `true` if the system cannot list its addresses.
    static func isHere(_ address: PeerAddress) -> Bool {
        address.isLoopback || all(bound: PeerAddress(host: .v4(0), port: address.port))?.contains(address) ?? true
    }
}
