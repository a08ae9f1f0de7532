import Foundation

/// Records the UDP packets that nodes on this machine send each other, and replays them unchanged, with the addresses
/// of their senders.
final class PacketRecorder {
    private static let maxPacketsPerPort: Int = 700

    private(set) var sentCount = 0
    private let ports: Set<Int>
    /// Socket that receives every IPv4 packet of the machine.
    private let ear: Int32
    /// Socket that sends whole IPv4 packets.
    private let mouth: Int32
    /// Recorded packets by their receiver's port, each from its IP header on. The ear also hears the replayed ones.
    private var packets: [Int: Set<[UInt8]>] = [:]

    /// `nil` without root.
    init?(ports: [Int]) {
        self.ports = Set(ports)
        ear = socket(AF_PACKET, Int32(SOCK_DGRAM.rawValue), Int32(UInt16(0x0800).bigEndian))
        mouth = socket(AF_INET, Int32(SOCK_RAW.rawValue), 255)  // IPPROTO_RAW: each packet contains its IP header.
        guard ear >= 0, mouth >= 0 else {
            for descriptor in [ear, mouth] where descriptor >= 0 { close(descriptor) }
            return nil
        }
    }

    deinit {
        close(ear)
        close(mouth)
    }

    /// Records the packets since the last call, then replays 20 to each node, chosen at random.
    func replay() {
        record()
        for recorded in packets.values {
            for packet in (0..<20).compactMap({ _ in recorded.randomElement() }) {
                let sent = Loopback.with(0) { sendto(mouth, packet, packet.count, 0, $0, $1) }
                if sent > 0 { sentCount += 1 }
            }
        }
        // The ear needs its buffer for what the nodes send next.
        record()
    }

    private func record() {
        var buffer = [UInt8](repeating: 0, count: 65_536)
        for _ in 0..<1_000 {
            let count = recv(ear, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            guard count > 0 else { break }
            note(Array(buffer.prefix(count)))
        }
    }

    private func note(_ packet: [UInt8]) {
        let headerBytes = Int(packet[0] & 15) * 4
        guard packet.count > headerBytes + 8, packet[9] == 17 else { return }
        // Both ports must belong to nodes. The other attackers send to the same ports, far more than the nodes do.
        for place in [headerBytes, headerBytes + 2] {
            guard ports.contains(Int(packet[place]) << 8 | Int(packet[place + 1])) else { return }
        }
        var packet = packet
        // Zero means no checksum. The system computes none for packets that stay on this machine.
        (packet[headerBytes + 6], packet[headerBytes + 7]) = (0, 0)
        let port = Int(packet[headerBytes + 2]) << 8 | Int(packet[headerBytes + 3])
        if packets[port, default: []].count < Self.maxPacketsPerPort { packets[port, default: []].insert(packet) }
    }
}
