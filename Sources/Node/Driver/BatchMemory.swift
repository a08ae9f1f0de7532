internal import ACSCluster
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore

/// Returns the memory of a walk's large batches to the system, each once it is stored.
///
/// The driver gathers a batch on whichever threads of the pool run it, and glibc keeps freed memory in the heap of the thread
/// that took it. So each thread of the pool would in time keep a whole batch of `ReadLimit.sortedBytes`.
struct BatchMemory {
    /// Less is not worth a search through all heaps.
    private static let leastBytes: Int = 2 << 20

    private var mergedBytes: Int = 0

    /// Call this before each step of an exchange. A batch is stored by merges in a row, so any other step follows its end.
    mutating func note(_ step: ExchangeStep) {
        switch step.next {
        case .ask(.merge(let rows, _)), .ask(.backfill(let rows, _, _)):
            mergedBytes += rows.reduce(0) { $0 + $1.bytes.count }
        case .ask, .receive, .close:
            guard mergedBytes >= Self.leastBytes else { return }
            mergedBytes = 0
            Allocator.releaseFreeMemory()
        }
    }
}
