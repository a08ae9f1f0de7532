internal import ACSAPIValues
internal import ACSCommands
internal import ACSStore

/// Finds the todos of a file that have the `extern_id` of an earlier one.
struct RepeatedTodos {
    /// For each `extern_id`: a hash of its first todo.
    private let hashes: ScratchMap
    /// The repeats with other values.
    private var differing: (count: Int, firstPlace: String)?

    init() throws { hashes = try ScratchMap() }

    /// See `CollectionFile.omissions`.
    var omissions: [String] {
        guard let (count, place) = differing else { return [] }
        return [
            "the import would leave out \(count.counted("todo")) with the extern_id of an earlier one and other values, "
                + "first in \(place)"
        ]
    }

    /// Returns `false` for a repeat.
    mutating func insert(_ json: JSONValue, from record: Record) throws -> Bool {
        guard case .object(let todo) = json, let id = todo.string("extern_id") else { return true }
        var hasher = Hasher()
        hasher.combine(todo.string("todo"))
        hasher.combine(todo.boolean("completed") == true)
        hasher.combine(todo.string("created_at"))
        let hash = String(UInt32(truncatingIfNeeded: hasher.finalize()))
        guard let earlier = try hashes.texts(at: id, limit: 1).first else {
            try hashes.insert(hash, at: id)
            return true
        }
        if earlier != hash { differing = ((differing?.count ?? 0) + 1, differing?.firstPlace ?? record.place) }
        return false
    }
}
