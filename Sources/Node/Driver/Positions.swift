internal import ACSReplication
internal import ACSRuntime

/// What a driver's core has said about streams, for requests. A request that finds its answer here need not call the
/// driver, which is one actor for the whole node.
final class Positions: Sendable {
    private struct State: Sendable {
        /// The rows of `Store.committed` that the core has numbered, and the last of these numbers.
        var numbered: (rowCount: Int, head: UInt64) = (0, 0)
        var writers: [(rowCount: Int, continuation: CheckedContinuation<UInt64?, Never>)] = []
        var held: [StreamID: UInt64] = [:]
        var hasEnded: Bool = false
    }

    private static let maxHeldCount: Int = 4_096

    private let state: LockedBox<State> = LockedBox(State())

    /// A number of this node's stream that covers so many rows; `nil`: the driver has ended.
    func head(covering rowCount: Int) async -> UInt64? {
        if let head = state.update({ $0.numbered.rowCount >= rowCount ? $0.numbered.head : nil }) { return head }
        return await withCheckedContinuation { continuation in
            let answer: UInt64?? = state.update { state in
                if state.numbered.rowCount >= rowCount { return state.numbered.head }
                if state.hasEnded { return .some(nil) }
                state.writers.append((rowCount, continuation))
                return .none
            }
            if let answer { continuation.resume(returning: answer) }
        }
    }

    func noteNumbered(rowCount: Int, head: UInt64) {
        let done = state.update { state in
            state.numbered = (max(state.numbered.rowCount, rowCount), head)
            defer { state.writers.removeAll { $0.rowCount <= rowCount } }
            return state.writers.filter { $0.rowCount <= rowCount }
        }
        for writer in done { writer.continuation.resume(returning: head) }
    }

    func end() {
        let writers = state.update { state in
            defer { (state.writers, state.hasEnded) = ([], true) }
            return state.writers
        }
        for writer in writers { writer.continuation.resume(returning: nil) }
    }

    /// `own`: the stream of this node, which it always holds.
    func holds(_ token: SyncToken, own: StreamID) -> Bool {
        state.update { state in token.heads.allSatisfy { $0.stream == own || state.held[$0.stream] ?? 0 >= $0.head } }
    }

    func noteHeld(_ token: SyncToken) {
        state.update { state in
            if state.held.count > Self.maxHeldCount { state.held = [:] }
            for each in token.heads { state.held[each.stream] = max(state.held[each.stream] ?? 0, each.head) }
        }
    }

    /// The store may have lost rows.
    func forgetHeld() { state.update { $0.held = [:] } }
}
