internal import ACSRuntime
internal import Foundation

/// The resources that this process holds and has used. Tests that read them run in a process of their own
/// (`processExitsWith`).
package struct OwnFigures: CustomStringConvertible {
    /// Without timers. The runtime opens one for the first sleep that really has to wait, and keeps it.
    package var descriptors: Int
    package var threads: Int
    package var residentBytes: Int

    package static var now: OwnFigures {
        let figures = ProcessFigures.own
        return OwnFigures(
            descriptors: descriptorCount, threads: figures.threadCount, residentBytes: figures.residentBytes)
    }

    private static var descriptorCount: Int {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        return names.count { name in
            let target = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(name)")
            return target?.contains("timerfd") == false
        }
    }

    package static var residentBytes: Int { ProcessFigures.own.residentBytes }

    package var description: String {
        "\(descriptors) descriptors, \(threads) threads, \(residentBytes / 1024) KiB resident"
    }

    /// The share of one processor that this process takes during `time`, and how often a second a thread is woken.
    /// Other load on the machine raises neither.
    package static func use(during time: Duration) async throws -> (processorShare: Double, wakeUps: Double) {
        let (start, before) = (ContinuousClock.now, ProcessorUse.now)
        try await Task.sleep(for: time)
        let (seconds, after) = ((ContinuousClock.now - start) / .seconds(1), ProcessorUse.now)
        return (
            (after.time - before.time) / .seconds(1) / seconds, Double(after.wakeUps - before.wakeUps) / seconds
        )
    }
}
