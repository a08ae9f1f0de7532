internal import Transport

/// Keeps a node whose store fails from fetching the same rows again and again, which would fill a slow link.
///
/// A reconciliation that has brought rows in vain is followed by a pause of four times its length. Meanwhile the node begins
/// no repair, and asks for no rows as a donor. It still sends its own. The pause ends when the store has changed a row.
struct StoreBackoff: Sendable {
    private static let maxPause: Duration = .seconds(30)

    private let isUsed: Bool
    private var pause: Duration = .zero
    /// The node fetches no rows before this.
    private(set) var end: EngineInstant = .zero

    init(_ configuration: ReplicationConfiguration) { isUsed = configuration.uses(.storeBackoff) }

    /// Whether a reconciliation that begins now may fetch rows. After a pause, only one does.
    mutating func takeTurn(at now: EngineInstant) -> Bool {
        guard now >= end else { return false }
        if pause > .zero { end = now + pause }
        return true
    }

    mutating func handle(_ ended: ReconciliationEnd, at now: EngineInstant) {
        guard isUsed, ended.error == .store || ended.outcome?.failedMergeCount ?? 0 > 0 else { return }
        pause = min((now - ended.began) * 4, Self.maxPause)
        end = now + pause
    }

    mutating func noteStored() {
        pause = .zero
        end = .zero
    }
}
