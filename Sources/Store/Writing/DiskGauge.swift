internal import Glibc

/// Measures `DiskRoom.capacity`, and asks the system only a few times a second.
struct DiskGauge {
    private static let interval: Duration = .milliseconds(100)
    /// Neither one transaction nor the writes of one interval get from here to the reserve.
    static let ampleBytes: Int64 = 2 << 30

    private var last: (time: ContinuousClock.Instant, capacity: Int64?)?

    /// `nil`: the disk has ample room, does not tell its size, or is simulated.
    mutating func capacity(for files: WatchedFiles) -> Int64? {
        guard files.system.vfsName == nil else { return nil }
        let now: ContinuousClock.Instant = .now
        if let last, now - last.time < Self.interval { return last.capacity }
        let measured: Int64? = Self.measure(files, below: Self.ampleBytes)
        last = (now, measured)
        return measured
    }

    /// `nil` also if `limit` bytes are free.
    static func measure(_ files: WatchedFiles, below limit: Int64 = 1 << 60) -> Int64? {
        guard let free = sizes(files)?.free, free < limit else { return nil }
        return free + files.system.size(of: files.path) + files.system.size(of: files.path + "-wal")
    }

    /// The bytes of the disk, up to 2^60. `nil`: it does not tell them, or is simulated.
    static func sizes(_ files: WatchedFiles) -> (free: Int64, total: Int64)? {
        var status = statvfs()
        guard files.system.vfsName == nil, statvfs(files.path, &status) == 0, status.f_blocks > 0 else { return nil }
        let blockBytes = Double(status.f_frsize)
        func bytes(_ blocks: Double) -> Int64 { Int64(min(blocks * blockBytes, 0x1p60)) }
        return (bytes(Double(status.f_bavail)), bytes(Double(status.f_blocks)))
    }
}
