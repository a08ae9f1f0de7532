internal import ACSOperations
internal import ACSRuntime

/// Lets one long answer run at a time. That bounds the memory and the disk space of such answers.
struct DownloadSlot: Sendable {
    /// The approximate size of the pieces in which an answer is read and sent.
    static let pieceBytes = 256 << 10

    /// Holds the slot until the answer is sent or dropped.
    final class Lease: Sendable {
        private let isTaken: LockedBox<Bool>
        private let isReleased = LockedBox(false)

        fileprivate init(_ isTaken: LockedBox<Bool>) { self.isTaken = isTaken }

        deinit { release() }

        /// Call this before the last bytes are sent, so that the client can ask again at once.
        func release() { if !isReleased.exchange(true) { isTaken.value = false } }
    }

    private let isTaken = LockedBox(false)

    func take() throws(Problem) -> Lease {
        guard !isTaken.exchange(true) else { throw .downloadRuns }
        return Lease(isTaken)
    }
}
