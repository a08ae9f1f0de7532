internal import ACSRuntime

/// Opens the readers of a store, and replaces them all when the writer moves to a new file.
final class ReaderSource: Sendable {
    /// `files` is `nil` while no reader may be opened.
    private let state: LockedBox<(files: WatchedFiles?, inboxes: [ReaderSlot.Inbox])>
    private let frozenReads: LockedBox<Int> = LockedBox(0)

    init(_ files: WatchedFiles) { state = LockedBox((files, [])) }

    /// Fails while the files are being recovered. A retry can help.
    func open() throws(StoreError) -> ReaderSlot {
        guard let files = state.value.files else { throw .closed }
        let (reader, inbox): (Reader, ReaderSlot.Inbox) = (try Reader(files), ReaderSlot.Inbox(nil))
        if let fault = files.fault { throw files.error(fault) }
        let isCurrent: Bool = state.update { state in
            if state.files === files { state.inboxes.append(inbox) }
            return state.files === files
        }
        guard isCurrent else { throw .closed }
        return ReaderSlot(reader, inbox: inbox, frozenReads: frozenReads)
    }

    /// Gives each slot a reader of these files. If this throws, all keep their readers. For the writer's thread.
    func move(to files: WatchedFiles) throws(StoreError) {
        state.update { $0.files = nil }
        let inboxes: [ReaderSlot.Inbox] = state.value.inboxes
        let opened: [Handover<Reader>] = try inboxes.map { (_) throws(StoreError) in Handover(try Reader(files)) }
        for (inbox, reader) in zip(inboxes, opened) { inbox.value = reader }
        state.update { $0.files = files }
    }

    /// Whether a read may be under way on a frozen connection. None begins after `move`.
    var hasFrozenReads: Bool { frozenReads.value > 0 }

    /// Closes the readers that no slot has taken, and forgets the slots.
    func close() { for inbox in state.exchange((nil, [])).inboxes { inbox.value = nil } }
}
