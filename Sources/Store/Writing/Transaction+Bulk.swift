internal import ACSReplicatedData
internal import ACSRuntime

/// The bulk writer. An import, a migration, an undo, a drop and the take-over of SQL each consist of short steps. One
/// transaction takes a *part* of these steps, and this file alone decides how many. See DESIGN.md, "Large jobs".
extension Transaction {
    /// A part ends at this `Changes.heldBytes`.
    private static let maxHeldBytes: Int = 40 << 20
    /// It also ends at this `Changes.writtenBytes`. Its rows leave at once, and must not overrun peers or readers of events.
    private static let maxWrittenBytes: Int = 4 << 20
    /// Upkeep and other programs wait this long at most.
    private static let maxPartDuration: Duration = .seconds(1)

    /// Runs steps of a job until one returns `false`, or the part is complete. The first one always runs. Without a
    /// writer thread it is the only one, so the simulator does not depend on the processor.
    ///
    /// A commit writes each page once, however often it has changed. So the part grows as long as nobody waits for it.
    mutating func writePart(_ step: (inout Transaction) throws(StoreError) -> Bool) throws(StoreError) {
        let began: ContinuousClock.Instant = .now
        let keepsOthersWaiting: () -> Bool = context.queue.beginPart(at: began)
        let hasThread: Bool = database.vitals.thread.value != nil
        var hasMore: Bool
        repeat {
            hasMore = try step(&self)
            try database.expect(rowCount: changes.tree.count)
        } while hasMore && hasThread && hasRoomForStep && !keepsOthersWaiting() && .now - began < Self.maxPartDuration
    }

    /// Whether memory, peers and disk allow the part to grow.
    private var hasRoomForStep: Bool {
        guard changes.heldBytes < Self.maxHeldBytes, changes.touchedBytes <= RecordWrite.maxTouchedBytes,
            changes.writtenBytes < Self.maxWrittenBytes
        else { return false }
        guard let room else { return true }
        return room.admitsWrites && !options.savesRoom && changes.tree.count < room.rowsPerTransaction / 2
            && changes.heldBytes / 16 < bytesForLog
    }
}
