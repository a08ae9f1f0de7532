package import NIOCore

/// One reader's view of an `EventStream`: a part of the events, and the state that they change. After each `reset` the
/// reader gets that state anew, and then `ready`.
package struct EventView<Event: ServerEvent>: Sendable {
    /// Begins to read the present state. Each call of the result gives complete events without ids; `nil` at the end.
    package typealias Snapshot = @Sendable () -> @Sendable () async throws -> ByteBuffer?

    let beginsWithSnapshot: Bool
    let snapshot: Snapshot
    /// Whether the view has lost its meaning. The answer then ends at the next event, `reset` or comment.
    package var hasEnded: @Sendable () -> Bool = { false }
    /// For an event whose common data this reader may not see: the data that it gets.
    package var ownData: @Sendable (Event) -> ByteBuffer? = { _ in nil }
    private let name: @Sendable (Event) -> StaticString?

    /// - Parameters:
    ///   - beginsWithSnapshot: for a reader that does not resume.
    ///   - name: the name of an event for this reader; `nil`: the reader does not get it.
    package init(
        beginsWithSnapshot: Bool, name: @escaping @Sendable (Event) -> StaticString?, snapshot: @escaping Snapshot
    ) {
        (self.beginsWithSnapshot, self.name, self.snapshot) = (beginsWithSnapshot, name, snapshot)
    }

    /// The reader's events among these.
    func text(of pieces: [EventPiece<Event>]) -> ByteBuffer {
        var text = ByteBuffer()
        for piece in pieces {
            for index in piece.items.indices {
                guard let name = name(piece.items[index].event) else { continue }
                text.writeString("id: \(piece.idPrefix)\(piece.items[index].position)\nevent: ")
                text.writeStaticString(name)
                text.writeStaticString("\ndata: ")
                if let own = ownData(piece.items[index].event) {
                    text.writeImmutableBuffer(own)
                    text.writeStaticString("\n\n")
                } else {
                    text.writeBytes(piece.bytes.readableBytesView[piece.items[index].data])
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
