internal import ACSRuntime

/// The reader of one thread. `FileRecovery` replaces it when the writer moves to a new file.
final class ReaderSlot {
    /// Holds the next reader until the slot's thread takes it.
    typealias Inbox = LockedBox<Handover<Reader>?>

    private let inbox: Inbox
    private var current: Reader

    init(_ reader: Reader, inbox: Inbox) { (current, self.inbox) = (reader, inbox) }

    /// A reader that sees all acknowledged writes.
    var reader: Reader {
        if let next = inbox.exchange(nil) { current = next.take() }
        return current
    }
}
