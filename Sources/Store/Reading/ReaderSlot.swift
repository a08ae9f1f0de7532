internal import ACSRuntime

/// The reader of one thread. `FileRecovery` replaces it when the writer moves to a new file.
final class ReaderSlot {
    /// Holds the next reader until the slot's thread takes it.
    typealias Inbox = LockedBox<Handover<Reader>?>

    private let inbox: Inbox
    private let frozenReads: LockedBox<Int>
    private var current: Reader

    init(_ reader: Reader, inbox: Inbox, frozenReads: LockedBox<Int>) {
        current = reader
        self.inbox = inbox
        self.frozenReads = frozenReads
    }

    /// Runs `body` with `reader`, and counts it for `ReaderSource.hasFrozenReads`.
    func read(_ body: (Reader) -> Void) {
        guard case .frozen = current.connection.mode else { return body(reader) }
        frozenReads.update { $0 += 1 }
        body(reader)
        frozenReads.update { $0 -= 1 }
    }

    /// A reader that sees all acknowledged writes.
    var reader: Reader {
        if let next = inbox.exchange(nil) { current = next.take() }
        return current
    }
}
