extension UserRecord {
    /// The size of the names and values, and of the removed elements that sets remember.
    package var contentBytes: Int {
        let removed: Int = entries[..<entryCount].reduce(0) { $0 + ($1.value == .null ? $1.suffix.count : 0) }
        return values.reduce(removed) { $0 + $1.name.count + $1.value.bytes.count }
    }
}
