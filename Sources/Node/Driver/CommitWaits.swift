package import ACSReplication
internal import ACSRuntime
internal import Transport

/// Where a write stands in its node's stream, and which replicas have it.
package struct Confirmation: Sendable {
    /// A number of the stream that covers the write.
    let head: UInt64
    /// `nil` for a write without a concern.
    package let end: Wait.End?
}

/// The writes that are on this node's disk, and wait for the driver. Those that it finds together share one wait of the core.
final class CommitWaits: Sendable {
    /// Gets `nil` only from a member without a driver. It runs on any thread, and must return at once.
    typealias Reply = @Sendable (Confirmation?) -> Void

    /// The writes of one commit that have the same concerns.
    struct Group: Sendable {
        let rowCount: Int
        let concerns: [WriteConcern]
        var replies: [Reply]
    }

    private struct State: Sendable {
        /// The rows of `Store.committed` that the core has numbered, and the last of these numbers.
        var numbered: (rowCount: Int, head: UInt64) = (0, 0)
        var groups: [Group] = []
        var hasEnded: Bool = false
    }

    /// Wakes the driver for a group that has come after the numbering of its rows.
    let lateGroups: BatchQueue<Void> = .init(maxCount: 1)
    /// Whether this start has given a number to no message. See `NodeDriver.skipNumber`.
    let hasSkippedNumber = AtomicFlag()
    private let state: LockedBox<State> = .init(State())

    /// Replies once so many rows have their numbers, and the wait for the concerns has ended.
    func add(rowCount: Int, _ concerns: [WriteConcern], reply: @escaping Reply) {
        var isLate: Bool = false
        let answer: Confirmation? = state.update { state in
            let isNumbered: Bool = state.numbered.rowCount >= rowCount
            if (isNumbered && concerns.isEmpty) || state.hasEnded {
                // No message gets the number after the last, so a peer holds it only when it has met the next start.
                let head: UInt64 = state.numbered.head + (isNumbered ? 0 : 1)
                let isMet: Bool = concerns.allSatisfy { $0.isMet(by: 1, of: nil) }
                return Confirmation(head: head, end: concerns.isEmpty ? nil : Wait.End(isMet ? .met : .timedOut))
            }
            if let same = state.groups.lastIndex(where: { $0.rowCount == rowCount && $0.concerns == concerns }) {
                state.groups[same].replies.append(reply)
            } else {
                state.groups.append(Group(rowCount: rowCount, concerns: concerns, replies: [reply]))
                isLate = isNumbered
            }
            return nil
        }
        if let answer { reply(answer) }
        if isLate { lateGroups.append(CollectionOfOne(())) }
    }

    /// Notes that `head` covers at least so many rows, and takes the groups that it covers.
    func takeNumbered(rowCount: Int, head: UInt64) -> [Group] {
        state.update { state in
            let count: Int = max(state.numbered.rowCount, rowCount)
            state.numbered = (count, head)
            defer { state.groups.removeAll { $0.rowCount <= count } }
            return state.groups.filter { $0.rowCount <= count }
        }
    }

    func end() {
        let last: State = state.update { state in
            defer { (state.groups, state.hasEnded) = ([], true) }
            return state
        }
        for group in last.groups {
            for reply in group.replies { add(rowCount: group.rowCount, group.concerns, reply: reply) }
        }
    }
}
