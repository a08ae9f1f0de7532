internal import ACSReplication
internal import ACSRuntime

/// How far the core has found this node to hold other streams. A request whose token is covered here need not call the
/// driver, which is one actor for the whole node.
final class Positions: Sendable {
    private static let maxHeldCount: Int = 4_096

    private let held: LockedBox<[StreamID: UInt64]> = LockedBox([:])

    /// `own`: the stream of this node, which it always holds.
    func holds(_ token: SyncToken, own: StreamID) -> Bool {
        held.update { held in token.heads.allSatisfy { $0.stream == own || held[$0.stream] ?? 0 >= $0.head } }
    }

    func noteHeld(_ token: SyncToken) {
        held.update { held in
            if held.count > Self.maxHeldCount { held = [:] }
            for each in token.heads { held[each.stream] = max(held[each.stream] ?? 0, each.head) }
        }
    }

    /// The store may have lost rows.
    func forgetHeld() { held.value = [:] }
}
