/// What a database has left of its disk.
package struct DiskSpace: Equatable, Sendable {
    /// From good to bad.
    package enum Level: Comparable, Sendable {
        case ample
        /// The operator should act. Clients notice nothing yet.
        case low
        /// Only the reserve is left.
        case full
    }

    /// A tenth of a large disk would be a false alarm.
    private static let maxLowBytes: Int64 = 5 << 30

    /// As `df` shows them.
    package let freeBytes: Int64
    /// The free pages of the database count as space here.
    package let level: Level

    /// `nil`: the disk does not tell its size, or is simulated. Reads the database only if the disk may be short of space.
    init?(of files: WatchedFiles, _ connection: borrowing Connection) {
        guard let disk = DiskGauge.sizes(files) else { return nil }
        freeBytes = disk.free
        guard disk.free < Self.maxLowBytes, let room = try? DiskRoom(of: files, connection) else {
            level = .ample
            return
        }
        let lowBytes: Int64 = max(2 * room.reserve, min(disk.total / 10, Self.maxLowBytes))
        // Each write passes through the log, which cannot use the free pages.
        let isLow: Bool = disk.free + room.freePageBytes < lowBytes || disk.free < room.reserve / 8
        level = !room.admitsWrites ? .full : isLow ? .low : .ample
    }
}
