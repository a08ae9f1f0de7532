package import NIOCore

/// One reader's view of an `EventStream`: a part of the events, and the state that they change. After each `reset` the
/// reader gets that state anew, and then `ready`.
package struct EventView<Event: ServerEvent>: Sendable {
    /// Begins to read the present state. Each call of the result gives complete events without ids; `nil` at the end.
    package typealias Snapshot = @Sendable () -> @Sendable () async throws -> ByteBuffer?

    let beginsWithSnapshot: Bool
    let key: [UInt8]
    let snapshot: Snapshot
    /// Whether the view has lost its meaning. The answer then ends at the next event, `reset`, comment or
    /// part of a snapshot.
    package var hasEnded: @Sendable () -> Bool = { false }
    /// For an event whose common data this reader may not see: the data that it gets.
    package var ownData: @Sendable (Event) -> ByteBuffer? = { _ in nil }
    let wantsAny: @Sendable ([Event]) -> Bool
    private let name: @Sendable (Event) -> StaticString?

    /// - Parameters:
    ///   - beginsWithSnapshot: for a reader that does not resume.
    ///   - key: views with the same key must get the same events. The stream asks only one of them whom to wake.
    ///   - wantsAny: whether `name` gives one of these events a name.
    ///   - name: the name of an event for this reader; `nil`: the reader does not get it.
    package init(
        beginsWithSnapshot: Bool, key: [UInt8], wantsAny: @escaping @Sendable ([Event]) -> Bool,
        name: @escaping @Sendable (Event) -> StaticString?, snapshot: @escaping Snapshot
    ) {
        (self.beginsWithSnapshot, self.key, self.name, self.snapshot) = (beginsWithSnapshot, key, name, snapshot)
        self.wantsAny = wantsAny
    }

    /// The reader's events among these.
    func text(of pieces: [EventPiece<Event>]) -> ByteBuffer {
        var text = ByteBuffer()
        for piece in pieces {
            for item in piece.items {
                guard let name = name(item.event) else { continue }
                text.writeString("id: \(piece.idPrefix)\(item.position)\nevent: ")
                text.writeStaticString(name)
                text.writeStaticString("\ndata: ")
                if let own = ownData(item.event) {
                    text.writeImmutableBuffer(own)
                    text.writeStaticString("\n\n")
                } else {
                    text.writeBytes(piece.bytes.readableBytesView[item.data])
                }
            }
        }
        return text
    }
}

/// Consecutive events of a ring, with their data as all readers get it.
struct EventPiece<Event: ServerEvent>: Sendable {
    typealias Item = (event: Event, position: Int, data: Range<Int>)

    let idPrefix: String
    let bytes: ByteBuffer
    let items: ArraySlice<Item>
}
