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

    /// The account of one answer.
    func memory(for client: Client, as caller: Caller) -> ListMemory { ListMemory(in: unsent, for: client, as: caller) }

    /// A JSON array whose parts take one query each.
    func body(for client: Client, as caller: Caller, read: @escaping () async throws -> Part) async throws
        -> ResponseBody
    {
        try await body(in: .array, memory(for: client, as: caller), read: read)
    }

    /// Reads the first part, so a failure can still be the answer. After a later failure, the last line gives the reason, and
    /// the answer has no proper end.
    func body(in frame: Frame, _ memory: ListMemory, read: @escaping () async throws -> Part) async throws
        -> ResponseBody
    {
        let list = List(memory, frame, read)
        let first: ByteBuffer = try await list.nextPiece()
        // The server counts a whole answer itself.
        guard !list.isAtEnd else { return ResponseBody(byteBuffer: first) }
        list.firstPiece = first
        return ResponseBody { writer in
            while !list.isAtEnd {
                let piece: ByteBuffer
                do { piece = try await list.nextPiece() } catch {
                    if memory.caller.isThere() { try await writer.write(Self.lastLine(after: error)) }
                    throw error
                }
                try await writer.write(piece)
            }
            try await writer.finish(nil)
        }
    }

    /// Plain text, so that no parser of JSON takes it for an item.
    private static func lastLine(after error: any Error) -> ByteBuffer {
        let problem: Problem = error as? Problem ?? Problem(failure: error) ?? .unexpected
        return ByteBuffer(
            string: "\nerror: the list is incomplete: \(problem.faults.first?.message ?? problem.detail)\n")
    }

    /// `@unchecked Sendable`: only the task that answers the request uses the list.
    private final class List: @unchecked Sendable {
        /// Waits here for the head of the answer. In the body's closure it would last to the end, and one item may have megabytes.
        var firstPiece: ByteBuffer?
        private let memory: ListMemory
        private let frame: Frame
        private let read: () async throws -> Part
        private var part = Part()
        /// The next item of `part`.
        private var index: Int = 0
        private(set) var isAtEnd: Bool = false

        init(_ memory: ListMemory, _ frame: Frame, _ read: @escaping () async throws -> Part) {
            self.memory = memory
            self.frame = frame
            self.read = read
        }

        func nextPiece() async throws -> ByteBuffer {
            if let piece = firstPiece.take() { return piece }
            if index == part.count { try await readPart() }
            guard memory.caller.isThere() else { throw CancellationError() }
            let isAtStart: Bool = !memory.hasBegun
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
            index = next
            isAtEnd = next == part.count && part.isLast
            memory.hasBegun = true
            if isAtEnd { piece.writeStaticString(frame.end) }
            return piece
        }

        private func readPart() async throws {
            (part, index) = (Part(), 0)
            memory.bytes = 0
            // This also gives back what a failed read has counted. A piece of the part counts too.
            defer { memory.bytes = part.bytes + min(part.bytes, Lists.pieceBytes) }
            part = try await memory.read(read)
        }
    }
}
