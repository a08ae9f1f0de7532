internal import Foundation

/// The kernel's figures for one process. Each is read when it is used, which blocks. It is 0 if the kernel does not
/// tell it, for example after the process has ended.
package struct ProcessFigures: Sendable {
    package let pid: Int32

    /// Reads nothing until a figure is used.
    package init(pid: Int32) { self.pid = pid }

    /// The figures of this process.
    package static var own: Self { Self(pid: getpid()) }

    /// Memory of the process that is in RAM.
    package var residentBytes: Int { statusBytes("VmRSS:") }
    /// Highest `residentBytes` since the start, or since `resetPeak`.
    package var peakResidentBytes: Int { statusBytes("VmHWM:") }
    /// Size of the address space.
    package var virtualBytes: Int { statusBytes("VmSize:") }
    /// Bytes that the process has sent to disks. A file system in memory counts none.
    package var writtenBytes: Int {
        KernelFile.value(of: "write_bytes:", in: "/proc/\(pid)/io").flatMap { Int($0) } ?? 0
    }
    /// Number of threads, running or waiting.
    package var threadCount: Int { entries("task").count }

    /// Number of open descriptors, without the one that lists them.
    package var descriptorCount: Int {
        let count = entries("fd").count
        return pid == getpid() ? max(0, count - 1) : count
    }

    /// Start of the process, in seconds since 1970.
    package var startTime: Double {
        let text = KernelFile.text(of: "/proc/\(pid)/stat")
        // The second field is the name, which may hold spaces and parentheses. Field 22 is the start, in clock ticks.
        guard let end = text.lastIndex(of: ")") else { return 0 }
        let fields = text[text.index(after: end)...].split(separator: " ")
        guard fields.count > 19, let ticks = Double(fields[19]) else { return 0 }
        return Self.bootTime + ticks / Double(max(1, sysconf(CInt(_SC_CLK_TCK))))
    }

    private static let bootTime = KernelFile.value(of: "btime ", in: "/proc/stat").flatMap { Double($0) } ?? 0

    /// User and system time of all current threads. It is summed from their nanoseconds: the totals in `stat` have
    /// steps of 10 ms.
    package var processorSeconds: Double {
        let nanoseconds = entries("task").map { thread in
            // The first number of schedstat: time on a processor.
            let fields = KernelFile.text(of: "/proc/\(pid)/task/\(thread)/schedstat").split(separator: " ")
            return fields.first.flatMap { Double($0) } ?? 0
        }
        return nanoseconds.reduce(0, +) / 1e9
    }

    /// Resets the peak to the current use, see proc(5). Returns `false` if the kernel does not allow it.
    @discardableResult package func resetPeak() -> Bool {
        let file = open("/proc/\(pid)/clear_refs", O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return write(file, "5", 1) == 1
    }

    private func entries(_ folder: String) -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/\(folder)")) ?? []
    }

    private func statusBytes(_ name: String) -> Int {
        let words = KernelFile.value(of: name, in: "/proc/\(pid)/status")?.split(separator: " ") ?? []
        return (words.first.flatMap { Int($0) } ?? 0) * 1_024
    }
}

/// Processor use of all threads of this process since its start.
package struct ProcessorUse: Sendable {
    /// User and system time.
    package let time: Duration
    /// How often a thread went to sleep and was woken.
    package let wakeUps: Int

    /// The use up to now.
    package static var now: Self {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        let times = [usage.ru_utime, usage.ru_stime].map { Duration.seconds($0.tv_sec) + .microseconds($0.tv_usec) }
        return Self(time: times[0] + times[1], wakeUps: Int(usage.ru_nvcsw))
    }
}
