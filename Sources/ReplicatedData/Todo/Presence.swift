/// Whether a todo exists.
package enum Presence: ReplicatedValue {
    /// Milliseconds since 1970: what the REST API shows as `created_at`.
    case created(atMilliseconds: Int64)
    case deleted

    /// A delete comes first, then creates by time.
    package func precedes(_ other: Self) -> Bool {
        switch (self, other) {
        case (.deleted, .created): return true
        case (.created, .deleted), (.deleted, .deleted): return false
        case (.created(let left), .created(let right)): return left < right
        }
    }
}
