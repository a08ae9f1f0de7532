internal import ACSRuntime
internal import CACSRawLimits
internal import Glibc

/// Sites, and a thread that carries the IP packets between them through a `DelayLine`. It runs until the process ends.
package final class EmulatedNetwork: Sendable {
    private struct State {
        var line: DelayLine = DelayLine()
        /// For each site, the bytes that were sent by it or to it.
        var byteCounts: [Int]
    }

    /// Packets from one site before the due ones are delivered.
    private static let batchCount: Int = 64
    /// The devices' MTU.
    private static let maxPacketBytes: Int = 1_500

    /// In the order of their addresses.
    package let sites: [Site]
    private let state: LockedBox<State>
    private let clock: Stopwatch = Stopwatch()

    /// Begins without delay and loss, and leaves the calling thread in the last site. `congestion`: its name in Linux.
    package init(siteCount: Int, congestion: String) throws {
        sites = try (0..<siteCount).map { try Site(index: $0, congestion: congestion) }
        state = LockedBox(State(byteCounts: [Int](repeating: 0, count: siteCount)))
        try SystemThread.start("relay") { self.relay() }.detach()
    }

    /// Applies to the packets to come. `loss`: the share of the packets that are lost, in each direction.
    package func emulate(roundTripSeconds: Double, loss: Double) {
        state.update { ($0.line.delay, $0.line.loss) = (roundTripSeconds / 2, loss) }
    }

    /// The bytes on a site's line so far: both directions, with IP headers and lost packets.
    package func byteCount(ofSite index: Int) -> Int { state.update { $0.byteCounts[index] } }

    private func relay() {
        var entries: [pollfd] = sites.map { pollfd(fd: $0.device, events: Int16(POLLIN), revents: 0) }
        var buffer: [UInt8] = [UInt8](repeating: 0, count: Self.maxPacketBytes)
        while true {
            let seconds: Double = state.update { $0.line.nextDue }.map { max(0, $0 - clock.seconds) } ?? 60
            if ns_poll(&entries, Int32(sites.count), Int64(seconds * 1e9)) > 0 {
                for index in sites.indices where entries[index].revents != 0 { receive(from: index, into: &buffer) }
            }
            while let packet = state.update({ $0.line.take(at: clock.seconds) }) {
                // A device that refuses a packet has lost it.
                _ = write(sites[packet.destination].device, packet.bytes, packet.bytes.count)
            }
        }
    }

    private func receive(from source: Int, into buffer: inout [UInt8]) {
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        for _ in 0..<Self.batchCount {
            let count: Int = read(sites[source].device, &buffer, Self.maxPacketBytes)
            guard count > 0 else { return }
            // The kernel also looks for routers of IPv6. The header of IPv4 is in RFC 791, section 3.1.
            guard count >= 20, buffer[0] >> 4 == 4 else { continue }
            let destination: Int = buffer[16..<20].reduce(0) { $0 << 8 | Int($1) } - Int(Site.firstAddress)
            guard sites.indices.contains(destination) else { continue }
            let packet: DelayLine.Packet = DelayLine.Packet(bytes: Array(buffer[..<count]), destination: destination)
            state.update {
                $0.byteCounts[source] += count
                $0.byteCounts[destination] += count
                $0.line.add(packet, at: clock.seconds, using: &generator)
            }
        }
    }
}
