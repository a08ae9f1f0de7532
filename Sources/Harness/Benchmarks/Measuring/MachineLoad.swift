internal import ACSRuntime
internal import Glibc

/// The CPU time of the machine and of this program up to one moment. Two moments show what other processes took.
package struct MachineLoad: Sendable {
    /// From this share on, a machine counts as busy. The kernel's threads for the disk and the network work for the
    /// benchmark too, but count as other processes.
    static let busyShare = 0.15

    private var totalSeconds = 0.0
    private var busySeconds = 0.0
    private let ownSeconds: Double

    /// The load up to now. A child process counts as part of this program once it has ended.
    package static var now: Self {
        var children = rusage()
        getrusage(__rusage_who_t(RUSAGE_CHILDREN.rawValue), &children)
        let childSeconds = [children.ru_utime, children.ru_stime].map { Double($0.tv_sec) + Double($0.tv_usec) / 1e6 }
        return Self(
            stat: KernelFile.text(of: "/proc/stat"), ticksPerSecond: Double(max(1, sysconf(CInt(_SC_CLK_TCK)))),
            allowedCores: KernelFile.value(of: "Cpus_allowed_list:", in: "/proc/self/status") ?? "",
            ownSeconds: childSeconds.reduce(ProcessorUse.now.time / .seconds(1), +))
    }

    /// `stat`: the text of `/proc/stat`. `allowedCores`: the cores that this program may use, such as `0-3,8`; empty
    /// for all.
    init(stat: String, ticksPerSecond: Double, allowedCores: Substring, ownSeconds: Double) {
        self.ownSeconds = ownSeconds
        let ranges = allowedCores.split(separator: ",").map { $0.split(separator: "-").compactMap { Int($0) } }
        for line in stat.split(separator: "\n") where line.hasPrefix("cpu") {
            let words = line.split(separator: " ")
            // user, nice, system, idle, iowait, irq, softirq, steal: see proc_stat(5).
            let seconds = words.dropFirst().prefix(8).compactMap { Double($0) }.map { $0 / ticksPerSecond }
            guard let core = Int(words[0].dropFirst(3)), seconds.count == 8,
                ranges.isEmpty || ranges.contains(where: { core >= $0.first ?? 0 && core <= $0.last ?? 0 })
            else { continue }
            totalSeconds += seconds.reduce(0, +)
            // Interrupts are mostly the benchmark's own traffic. Stolen time went to other virtual machines.
            busySeconds += seconds[0] + seconds[1] + seconds[2] + seconds[7]
        }
    }

    /// The share of the cores that other processes took since `earlier`, 0 to 1; `nil` if the kernel does not tell.
    package func otherProcessesShare(since earlier: Self) -> Double? {
        let total = totalSeconds - earlier.totalSeconds
        guard total > 0 else { return nil }
        let others = (busySeconds - earlier.busySeconds) - (ownSeconds - earlier.ownSeconds)
        return min(max(others / total, 0), 1)
    }
}
