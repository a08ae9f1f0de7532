internal import ACSRuntime

/// Bounds the writes of records that one caller has waiting, and so the wait of other callers.
///
/// Callers cannot take turns as they do for lists, since writes have to run in the order of their arrival.
struct WriteShares: Sendable {
    /// A quarter of the writer's queue, or five full batches.
    static let maxWriteCount: Int = 4_096

    private let waiting: LockedBox<[Int: Int]> = LockedBox([:])

    /// Returns `false` if the caller has its share already. Otherwise call `end` later.
    func begin(_ count: Int, of caller: Int) -> Bool {
        waiting.update { counts in
            guard counts[caller, default: 0] < Self.maxWriteCount else { return false }
            counts[caller, default: 0] += count
            return true
        }
    }

    func end(_ count: Int, of caller: Int) {
        waiting.update { counts in
            let rest: Int = counts[caller, default: 0] - count
            counts[caller] = rest > 0 ? rest : nil
        }
    }
}
