/// The writes of a large job that no part has taken yet.
package struct BulkRest<Write> {
    private var writes: ArraySlice<Write>
    private var offeredCount: Int = .max

    package init(_ writes: [Write]) { self.writes = writes[...] }

    /// What to submit next; `nil` at the end. A request costs time for each of its writes, also for those that its part
    /// leaves. So after a short part it gets only a few times as many.
    package var next: ArraySlice<Write>? { writes.isEmpty ? nil : writes.prefix(offeredCount) }

    /// A part has taken so many.
    package mutating func removeFirst(_ count: Int) {
        writes.removeFirst(count)
        offeredCount = 8 * count
    }
}
