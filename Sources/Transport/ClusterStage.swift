/// How firmly a cluster has its identity.
///
/// Founding takes two steps, so that one node cannot found a cluster while the others change to another identity. In
/// the first step each node declares that it no longer gives way to a cluster in the stage `begun`.
package enum ClusterStage: UInt8, Hashable, Comparable, Sendable, CaseIterable {
    /// The cluster gives way to an older one, and to any of a later stage.
    case begun = 0
    /// All members had this identity. The cluster no longer gives way to one in the stage `begun`.
    case agreed = 1
    /// All members had reached `agreed`. The cluster gives way to no other.
    case founded = 2

    /// Orders the stages from `begun` to `founded`.
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
