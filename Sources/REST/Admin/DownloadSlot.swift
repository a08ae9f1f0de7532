internal import ACSOperations
internal import ACSRuntime

/// Lets one long answer run at a time. That bounds the memory and the disk space of such answers.
struct DownloadSlot: Sendable {
    /// The approximate size of the pieces in which an answer is read and sent.
    static let pieceBytes = 256 << 10
    /// Further requests are refused at once.
    static let maxWaitingCount: Int = 64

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
    /// The tickets of the waiting requests in their order, and the last ticket that was given out.
    private let queue: LockedBox<(tickets: [Int], last: Int)> = LockedBox(([], 0))

    func take() throws(Problem) -> Lease {
        guard !isTaken.exchange(true) else { throw .downloadRuns }
        return Lease(isTaken)
    }

    /// Waits behind earlier requests. The default is half of the time for which a command waits for an answer.
    func takeInTurn(within patience: Duration = .seconds(30), while isWanted: @Sendable () -> Bool) async throws
        -> Lease
    {
        let given: Int? = queue.update { queue in
            guard queue.tickets.count < Self.maxWaitingCount else { return nil }
            queue.last += 1
            queue.tickets.append(queue.last)
            return queue.last
        }
        guard let ticket = given else { throw Problem.downloadRuns }
        defer { queue.update { queue in queue.tickets.removeAll { $0 == ticket } } }
        let deadline: ContinuousClock.Instant = .now + patience
        // Nothing announces that a client has left, so this has to look from time to time anyway.
        while true {
            if queue.value.tickets.first == ticket, let lease = try? take() { return lease }
            guard isWanted(), !Task.isCancelled, ContinuousClock.now < deadline else { throw Problem.downloadRuns }
            try? await Task.sleep(for: .milliseconds(20))
        }
    }
}
