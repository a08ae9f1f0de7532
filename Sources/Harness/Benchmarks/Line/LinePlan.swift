internal import ACSRuntime

/// An emulated network, and how much to measure on it.
package struct LinePlan: Codable, Sendable {
    /// The records of a first sync without a file.
    static let sampleRecordCount: Int = 10_000
    /// Writes of each kind in a round.
    static let writesPerRound: Int = 4
    /// Seconds between the start of a cluster and the count of its idle bytes. With `wan`, the exchanges of a start take
    /// half a minute. A shorter count waits only for its own length.
    static let settlingSeconds: Double = 35

    /// The kinds to measure.
    package var transports: [String] = []
    /// Seconds from any node to any other and back.
    package var roundTripSeconds: Double = 0
    /// The share of the packets that are lost, in each direction.
    package var loss: Double = 0
    /// TCP's congestion control, by its name in Linux.
    package var congestion: String = KernelFile.text(of: "/proc/sys/net/ipv4/tcp_congestion_control")
    /// The absolute path of a file with the records of the first sync; `nil`: sample records.
    package var file: String?
    /// How often the writes are measured.
    package var rounds: Int = 5
    /// How long idle bytes are counted.
    package var idleSeconds: Double = 60

    /// A network without delay and loss, with this machine's congestion control.
    package init() {}

    var syncRounds: Int { min(rounds, 3) }

    /// Such as `80 ms round trip, 1 % loss each way, TCP with cubic`.
    package var network: String {
        let time: String =
            roundTripSeconds < 1 ? "\((roundTripSeconds * 1_000).compact) ms" : "\(roundTripSeconds.compact) s"
        return "\(time) round trip, \((loss * 100).compact) % loss each way, TCP with \(congestion)"
    }
}
