internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import HummingbirdCore
internal import NIOCore

/// Makes the JSON arrays and tables of all lists while they are sent. The node holds one part of each, and counts it for its client.
struct Lists: Sendable {
    /// Some items of a list. Only the last part may be empty.
    struct Part {
        var count: Int = 0
        /// The approximate memory of the items.
        var bytes: Int = 0
        var isLast: Bool = false
        /// Appends the text of the item with this index.
        var write: (Int, inout ByteBuffer) -> Void = { _, _ in }
    }

    /// What stands around and between the items.
    struct Frame {
        static let array: Frame = Frame(start: "[", separator: ",", end: "]\n")

        let start: String
        var separator: StaticString = ""
        var end: StaticString = ""
    }

    /// The size of the pieces in which a list is sent. A client that takes one piece within the stall timeout is not cut off.
    static let pieceBytes: Int = 64 << 10

    /// The room for answers that clients have not taken.
    private let unsent: SharedRoom

    init(unsent: SharedRoom) { self.unsent = unsent }

    /// Reads the first part, so a failure can still be the answer. A client that has used up its share gets no list. A list
    /// that has begun breaks off only when the whole room is full.
    func body(
        for client: Client, as caller: Caller = Caller(), in frame: Frame = .array,
        read: @escaping () async throws -> Part
    ) async throws
        -> ResponseBody
    {
        let list: List = List(self, client, caller, frame, read)
        let first: ByteBuffer = try await list.nextPiece()
        // The server counts a whole answer itself.
        guard !list.isAtEnd else { return ResponseBody(byteBuffer: first) }
        return ResponseBody { writer in
            try await writer.write(first)
            while !list.isAtEnd { try await writer.write(await list.nextPiece()) }
            try await writer.finish(nil)
        }
    }

    /// `@unchecked Sendable`: only the task that answers the request uses the list.
    private final class List: @unchecked Sendable {
        private let lists: Lists
        private let frame: Frame
        private let share: SharedRoom.Share
        private let caller: ListCaller
        private let read: () async throws -> Part
        private var part: Part = Part() { didSet { share.add(part.bytes - oldValue.bytes) } }
        /// The next item of `part`.
        private var index: Int = 0
        private var isAtStart: Bool = true
        private(set) var isAtEnd: Bool = false

        init(
            _ lists: Lists, _ client: Client, _ caller: Caller, _ frame: Frame,
            _ read: @escaping () async throws -> Part
        ) {
            (self.lists, self.caller, self.frame, self.read) = (lists, ListCaller(client, caller), frame, read)
            share = lists.unsent.share(of: client.address().flatMap { ClientNetwork($0) }).of(user: caller.subject)
        }

        deinit { share.give(part.bytes) }

        func nextPiece() async throws -> ByteBuffer {
            if index == part.count { try await readPart() }
            guard caller.isThere() else { throw CancellationError() }
            var (piece, next): (ByteBuffer, Int) = (ByteBuffer(), index)
            let part: Part = part
            piece.reserveCapacity(min(part.bytes, Lists.pieceBytes))
            if isAtStart { piece.writeString(frame.start) }
            // An item of the usual size still fits into the piece.
            while next < part.count, piece.readableBytes < Lists.pieceBytes - 4_096 {
                if next > 0 || !isAtStart { piece.writeStaticString(frame.separator) }
                part.write(next, &piece)
                next += 1
            }
            (index, isAtStart, isAtEnd) = (next, false, next == part.count && part.isLast)
            if isAtEnd { piece.writeStaticString(frame.end) }
            return piece
        }

        private func readPart() async throws {
            (part, index) = (Part(), 0)
            let hasRoom: @Sendable () -> Bool = { [isAtStart, share, unsent = lists.unsent] in
                isAtStart ? !share.isUsedUp : !unsent.isFull
            }
            guard caller.isThere() else { throw CancellationError() }
            guard hasRoom() else { throw Problem.unavailable }
            // Other lists may take the room while this one waits for a reader, or is read.
            var waiter: ListCaller = caller
            waiter.isThere = { [isThere = caller.isThere] in isThere() && hasRoom() }
            waiter.isPatient = !isAtStart
            var next: Part = try await waiter.run(read)
            guard hasRoom() else { throw Problem.unavailable }
            // A piece of the part counts too.
            next.bytes += min(next.bytes, Lists.pieceBytes)
            part = next
        }
    }
}
