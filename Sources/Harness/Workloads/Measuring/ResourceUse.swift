internal import ACSRuntime
internal import Transport

/// What this process and the machine's loopback interface have used since their start, or between two moments.
package struct ResourceUse: Sendable {
    /// Processor time of all threads of this process, user and system.
    var processorSeconds: Double
    /// Bytes that the machine has sent on the loopback interface, by all processes.
    package var loopbackBytes: Int
    /// UDP packets that the machine has sent, by all processes.
    var datagrams: Int

    /// Use since the start.
    package static var now: Self {
        Self(
            processorSeconds: ProcessorUse.now.time.inSeconds,
            loopbackBytes: Int(KernelFile.text(of: "/sys/class/net/lo/statistics/tx_bytes")) ?? 0,
            datagrams: datagramsSent(in: KernelFile.text(of: "/proc/net/snmp")))
    }

    /// Use between two moments.
    package static func - (later: Self, earlier: Self) -> Self {
        Self(
            processorSeconds: later.processorSeconds - earlier.processorSeconds,
            loopbackBytes: later.loopbackBytes - earlier.loopbackBytes,
            datagrams: later.datagrams - earlier.datagrams)
    }

    /// `OutDatagrams` from the two lines that begin with `Udp:` (names and values); 0 if it is missing.
    static func datagramsSent(in text: String) -> Int {
        let lines = text.split(separator: "\n").filter { $0.hasPrefix("Udp:") }.map { $0.split(separator: " ") }
        guard lines.count >= 2, let place = lines[0].firstIndex(of: "OutDatagrams"), place < lines[1].count else {
            return 0
        }
        return Int(lines[1][place]) ?? 0
    }
}
