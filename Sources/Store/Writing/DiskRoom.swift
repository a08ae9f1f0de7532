/// How a database divides the room that its disk leaves it. See DESIGN.md, "A nearly full disk".
struct DiskRoom: Equatable {
    static let reserveRange: ClosedRange<Int64> = (1 << 20)...(128 << 20)
    /// A log with less room, and its index, take hardly any transaction.
    static let leastLogBytes: Int64 = 128 << 10
    /// What the change of one small row may add to the log: a page in each of its tables and indexes.
    private static let logBytesPerRow: Int64 = 32 << 10

    /// The free bytes of the disk, and those of the database and its log. The node's own writes do not change the sum.
    let capacity: Int64
    /// The size of the database after a checkpoint.
    let fileBytes: Int64
    /// The part of `fileBytes` that is in free pages.
    let freePageBytes: Int64

    /// Whether tables and indexes may be built. They stop earlier than clients. `share`: see `checkRoomForBuild`.
    func admitsBuild(share: Double) -> Bool {
        unusedBytes - Int64(Double(fileBytes - freePageBytes) * share) >= reserve + reserve / 4
    }

    /// Whether clients may do more than delete. Each write passes through the log, which cannot use the free pages.
    var admitsWrites: Bool { unusedBytes >= reserve && capacity - fileBytes >= Self.leastLogBytes }

    /// Whether peers may do more than delete. They stop later than clients, so nodes with equal disks stay equal.
    var admitsMerges: Bool { unusedBytes >= reserve / 2 }

    /// What the histories give up in one transaction. With history, the delete of a small record takes more than it frees.
    /// Each removed version may add a page of an index to the log, so the log's room is a limit.
    var historyBytesToFree: Int64 { max(0, min(reserve / 2 - unusedBytes, (capacity - fileBytes) / 64)) }

    /// The small rows that the log has room for in one transaction.
    var rowsPerTransaction: Int { Int(max(8, (capacity - fileBytes) / Self.logBytesPerRow)) }

    /// Whether a log of this size should be emptied before the next transaction.
    func isCrowded(byLog bytes: Int64) -> Bool { bytes > max(0, capacity - fileBytes) / 2 }

    /// Whether a checkpoint has room beside a log of this size. The margin is for the commit's last page, the log's index,
    /// and the holes that a partial checkpoint leaves in the file.
    func allowsCheckpoint(ofLog bytes: Int64) -> Bool { fileBytes + bytes + bytes / 8 + (128 << 10) <= capacity }

    /// What is kept for deletes.
    var reserve: Int64 { min(max(capacity / 4, Self.reserveRange.lowerBound), Self.reserveRange.upperBound) }
    private var unusedBytes: Int64 { capacity - fileBytes + freePageBytes }
}

extension DiskRoom {
    /// As the connection sees the file now; `nil`: the disk does not tell its size, or is simulated.
    init?(of files: WatchedFiles, _ connection: borrowing Connection) throws(StoreError) {
        guard let capacity = DiskGauge.measure(files) else { return nil }
        try self.init(capacity: capacity, connection)
    }

    init(capacity: Int64, _ connection: borrowing Connection) throws(StoreError) {
        let pageBytes: Int64 = try connection.integer("PRAGMA page_size")
        self.init(
            capacity: capacity, fileBytes: try connection.integer("PRAGMA page_count") * pageBytes,
            freePageBytes: try connection.integer("PRAGMA freelist_count") * pageBytes)
    }
}
