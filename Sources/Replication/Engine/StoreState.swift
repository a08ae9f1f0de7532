internal import ACSReplicatedData

/// What the driver has told of the store and the time, as of the present input.
struct StoreState: Sendable {
    /// The root hash and the number of rows.
    var summary: TreeSummary = .empty
    var sites = SiteSummaries()
    /// The earliest expiry of a record, in milliseconds since 1970; `nil`: no record has a time to live.
    var nextExpiry: Int64?
    var lifeExtension: LifeExtension = .ofNoRecords
    var gc = GCState()
    var tombstoneCount: Int = 0
    var rescuedCount: Int = 0
    /// The node's time.
    var wallMilliseconds: Int64 = 0
    /// See `WallReading.confirmedMilliseconds`.
    var confirmedMilliseconds: Int64 = 0
    var edits: EditBarrier

    /// Whether the database has never had data. One whose rows were all deleted still has a watermark.
    var isEmpty: Bool { summary.count == 0 && gc.watermark.isEmpty }
}
