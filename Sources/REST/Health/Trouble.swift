internal import ACSStore
internal import AutoClusterSyncNode

/// What waits for the operator before clients notice it. It shows among the `stalls`, and leaves the node ready and synced.
struct Trouble: Sendable {
    /// The raw values are labels of a metric.
    enum Cause: String, Sendable, CaseIterable {
        case reload
        case diskSpace = "disk_space"
        case restarts
        case clock
        case unconfirmedTime = "unconfirmed_time"
    }

    /// A node keeps restarting from this many crashes within an hour.
    private static let notableCrashCount: Int = 3
    private static let hourMilliseconds: Int64 = 3_600_000
    private static let maxFaultLength: Int = 1_000

    let cause: Cause
    /// Follows the word "Waiting".
    let description: String

    /// Read from memory. `showsFaults`: whether the reader may see paths and excerpts of the node's files.
    static func all(of parts: NodeParts, showsFaults: Bool) -> [Self] {
        let figures: StoreFigures? = parts.node.figures
        let found: [Self?] = [
            reload(parts.reloadFaults, showsFaults: showsFaults), diskSpace(figures?.diskSpace),
            restarts(figures?.crashTimes ?? [], by: parts.node.clock),
        ]
        return found.compactMap { $0 } + (ClockStatus(of: parts.node)?.troubles ?? [])
    }

    private static func reload(_ faults: [String], showsFaults: Bool) -> Self? {
        guard !faults.isEmpty else { return nil }
        let whole: String = faults.joined(separator: "\n").split(separator: "\n").joined(separator: "; ")
        let short: String = whole.count > maxFaultLength ? "\(whole.prefix(maxFaultLength))…" : whole
        let reason: String = showsFaults ? short : "the log has the cause"
        return Self(cause: .reload, description: "for a good reload, since the last one failed: \(reason)")
    }

    private static func diskSpace(_ space: DiskSpace?) -> Self? {
        guard let space, space.level != .ample else { return nil }
        return Self(cause: .diskSpace, description: "for more disk space: only \(space.freeBytes >> 20) MiB are left")
    }

    private static func restarts(_ crashTimes: [Int64], by clock: HeldClock) -> Self? {
        // A crash is noted before the node knows its time. The machine's clock may have been set back since.
        let now: Int64 = clock.machineMilliseconds
        let recent: ClosedRange<Int64> = (now - hourMilliseconds)...(now + hourMilliseconds)
        let count: Int = crashTimes.count { recent.contains($0) }
        guard count >= notableCrashCount else { return nil }
        return Self(
            cause: .restarts,
            description: "for an operator: the node keeps restarting, after \(count) crashes or kills within an hour")
    }
}
