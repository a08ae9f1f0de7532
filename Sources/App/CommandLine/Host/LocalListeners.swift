internal import Glibc
internal import NIOCore

/// The kernel's tables of listening TCP sockets: see proc_net(5).
enum LocalListeners {
    /// The end of a listener's remote address, and its state.
    private static let listeningMark: String = ":0000 0A "

    /// The users with a socket that may have accepted this connection. Empty if it leads to another machine.
    static func owners(behind channel: any Channel) -> Set<uid_t> {
        guard channel.staysOnThisMachine, let peer = channel.remoteAddress, let host = peer.ipAddress,
            let port = peer.port
        else { return [] }
        let hosts: [String?] = [host, "::ffff:" + host, "::"] + (peer.protocol == .inet ? ["0.0.0.0"] : [])
        let all: [(address: SocketAddress, owner: uid_t)] = ["/proc/net/tcp", "/proc/net/tcp6"].flatMap {
            listeners(at: port, in: $0)
        }
        return Set(all.filter { $0.address.port == port && hosts.contains($0.address.ipAddress) }.map(\.owner))
    }

    private static func listeners(at port: Int, in table: String) -> [(address: SocketAddress, owner: uid_t)] {
        guard let file = fopen(table, "re") else { return [] }
        defer { fclose(file) }
        var found: [(address: SocketAddress, owner: uid_t)] = []
        var line = [CChar](repeating: 0, count: 512)
        let portMark: String = ":" + String(port | 0x1_0000, radix: 16, uppercase: true).dropFirst() + " "
        // The headings.
        guard fgets(&line, 512, file) != nil else { return [] }
        // The connections follow the listeners, and may be many.
        while fgets(&line, 512, file) != nil, strstr(line, listeningMark) != nil {
            guard strstr(line, portMark) != nil else { continue }
            let bytes: [UInt8] = line.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
            let columns: [Substring] = String(decoding: bytes, as: UTF8.self).split(separator: " ")
            guard columns.count > 7, let address = parse(columns[1]), let owner = uid_t(columns[7]) else { continue }
            found.append((address, owner))
        }
        return found
    }

    /// Reads `0100007F:1F90`. The address is made of words of 32 bits in the machine's byte order.
    private static func parse(_ text: Substring) -> SocketAddress? {
        let parts: [Substring] = text.split(separator: ":")
        guard parts.count == 2, let port = UInt16(parts[1], radix: 16) else { return nil }
        var packed = ByteBuffer()
        for start in stride(from: 0, to: parts[0].count, by: 8) {
            guard let word = UInt32(parts[0].dropFirst(start).prefix(8), radix: 16) else { return nil }
            packed.writeInteger(word, endianness: .host)
        }
        return try? SocketAddress(packedIPAddress: packed, port: Int(port))
    }
}
