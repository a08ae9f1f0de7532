extension UserRecord {
    /// The size of the names and values, and of the removed elements that sets remember.
    package var contentBytes: Int { values.reduce(removedBytes) { $0 + $1.name.count + $1.value.bytes.count } }

    private var removedBytes: Int {
        entries[..<entryCount].reduce(0) { $0 + ($1.value == .null ? $1.suffix.count : 0) }
    }

    /// Whether the record would soon refuse writes, so that its removals do not stay for the retention.
    package func isCrowded(under limits: RecordLimits) -> Bool {
        entryCount >= limits.crowdedCount || isShortOfRoom(under: limits)
    }

    /// Whether the record is full, or its removals take a quarter of the room that its values leave.
    func isShortOfRoom(under limits: RecordLimits) -> Bool {
        guard entryCount < limits.entryCount else { return true }
        guard let most = limits.contentBytes, case let removed = removedBytes, removed > 0 else { return false }
        return contentBytes + 3 * removed >= most
    }
}
