/// How large a declared collection is, and how near to its limits.
package struct CollectionFigures: Sendable, Equatable {
    package let name: String
    /// `nil` until the collection was measured.
    package let size: CollectionSize?
    /// The time since `size` was measured; 0 if no row has changed since.
    package let ageSeconds: Int
    /// `nil`: the collection keeps no history, or it was not read yet.
    package let history: HistoryReach?
}
