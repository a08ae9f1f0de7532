internal import NIOCore

/// The newest events of a stream, in the form in which they are sent (HTML Living Standard §9.2). All readers share these
/// bytes.
///
/// Events have numbers from 1. A *position* is the number of the last event that a reader has. An id is the name of the
/// ring, a dash and a position. So an id of another ring resumes nothing.
struct EventRing<Event: ServerEvent> {
    /// Consecutive events in one buffer.
    private struct Piece {
        /// The position before the first event.
        let start: Int
        var bytes = ByteBuffer()
        /// Where each event begins in `bytes`.
        var offsets: [Int] = []

        /// For a ring that keeps its events; empty for a reset.
        var events: [EventPiece<Event>.Item] = []
        var eventBytes = 0

        var cost: Int { bytes.storageCapacity + offsets.capacity * 8 + eventBytes + 192 }
    }

    /// A piece ends with the event that passes this size. A usual event still fits into a buffer of 32 KiB then.
    private static var pieceBytes: Int { 30 << 10 }

    private let prefix = String(UInt64.random(in: 0..<(1 << 56)), radix: 36) + "-"
    private let maxBytes: Int
    private let keepsEvents: Bool
    private var pieces = CircularBuffer<Piece>()
    private(set) var byteCount = 0
    /// The position after the newest event.
    private(set) var head = 0

    /// The ring keeps its newest piece, even if that piece is larger than `maxBytes`.
    /// `keepsEvents`: for readers with an `EventView`.
    init(maxBytes: Int, keepsEvents: Bool = false) { (self.maxBytes, self.keepsEvents) = (maxBytes, keepsEvents) }

    /// The earliest position from which a reader can go on.
    var tail: Int { pieces.first?.start ?? head }

    /// Adds events, and drops the oldest ones that exceed the bound.
    mutating func append(_ events: [Event]) {
        var rest = events[...]
        while !rest.isEmpty {
            var piece = Piece(start: head)
            while piece.bytes.readableBytes < Self.pieceBytes, let event = rest.popFirst() {
                head += 1
                piece.offsets.append(piece.bytes.writerIndex)
                let data = write(event, at: head, to: &piece.bytes)
                guard keepsEvents else { continue }
                piece.events.append((event, head, data))
                piece.eventBytes += event.byteCount
            }
            append(piece)
        }
    }

    /// Adds the event `reset`.
    mutating func appendReset() {
        var piece = Piece(start: head, offsets: [0])
        head += 1
        write(StreamEvent.reset, at: head, to: &piece.bytes)
        append(piece)
    }

    private mutating func append(_ piece: Piece) {
        pieces.append(piece)
        byteCount += piece.cost
        while byteCount > maxBytes, pieces.count > 1 { byteCount -= pieces.removeFirst().cost }
    }

    /// Writes an event that leaves its reader at `position`. Returns the place of its data, with the empty line.
    @discardableResult
    func write(_ event: some ServerEvent, at position: Int, to buffer: inout ByteBuffer) -> Range<Int> {
        buffer.writeStaticString("id: ")
        buffer.writeString(prefix)
        buffer.writeString(String(position))
        buffer.writeStaticString("\nevent: ")
        buffer.writeStaticString(event.name)
        buffer.writeStaticString("\ndata: ")
        let start = buffer.writerIndex
        event.writeData(to: &buffer)
        buffer.writeStaticString("\n\n")
        return start..<buffer.writerIndex
    }

    /// `nil` unless the ring has all events after `id`.
    func position(of id: String) -> Int? {
        guard id.utf8.starts(with: prefix.utf8), let position = Int(Substring(id.utf8.dropFirst(prefix.utf8.count))),
            (tail...head).contains(position)
        else { return nil }
        return position
    }

    /// Some events after `position`, which moves past them; `nil`: the ring does not have the next event.
    func read(after position: inout Int) -> ByteBuffer? {
        guard let piece = piece(after: position) else { return nil }
        var bytes = piece.bytes
        bytes.moveReaderIndex(to: piece.offsets[position - piece.start])
        position = piece.start + piece.offsets.count
        return bytes
    }

    /// The same for a ring that keeps its events. A piece without items is a reset.
    func readEvents(after position: inout Int) -> EventPiece<Event>? {
        guard let piece = piece(after: position) else { return nil }
        defer { position = piece.start + piece.offsets.count }
        return EventPiece(idPrefix: prefix, bytes: piece.bytes, items: piece.events.dropFirst(position - piece.start))
    }

    private func piece(after position: Int) -> Piece? {
        guard position < head, position >= tail else { return nil }
        // Most readers want the newest piece.
        if let last = pieces.last, last.start <= position { return last }
        var (low, high) = (0, pieces.count - 1)
        while low < high {
            let middle = (low + high + 1) / 2
            if pieces[offset: middle].start <= position { low = middle } else { high = middle - 1 }
        }
        return pieces[offset: low]
    }
}
