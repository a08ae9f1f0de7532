internal import ACSOperations
internal import ACSStore
internal import Hummingbird
internal import NIOCore

/// The JSON array of a list, made while it is sent. The node holds only one piece of text and one chunk of todos of it.
///
/// - Without a limit, a chunk is read when it is needed. A todo that is created meanwhile is newer than the current
///   place in the list, and does not show. No todo shows twice.
/// - With a limit, the page is read whole, for the link to the next page. A heavy page keeps only its places, and
///   its todos are read again in their turn. Todos that have arrived between them meanwhile do not show.
///
/// `@unchecked Sendable`: only one task at a time uses the list. The task that answers the request also sends the list.
final class TodoListText<Service: TodoService>: AsyncSequence, AsyncIteratorProtocol, @unchecked Sendable {
    private enum State { case atStart, inside, atEnd }

    private let list: TodoList
    private let service: Service
    private let room: ListLimits
    private let share: SharedRoom.Share
    private let isWanted: @Sendable () -> Bool
    private var state = State.atStart
    private var isFirstTodo = true
    private var todos: [Todo] = []
    /// The index of the todo that is shown next.
    private var index = 0
    /// The place after which to read on; `nil`: there are no more todos.
    private var cursor: TodoCursor?
    /// The places of a heavy page's todos after the first chunk, in the order of the list.
    private var places: [TodoCursor]?
    private var madePiece: ByteBuffer?
    /// The memory of `todos`, and the memory that `share` counts, which includes the last piece.
    private var chunkBytes = 0
    private var heldBytes = 0

    /// - Parameter client: its connection is checked before each read and before each piece.
    init(_ list: TodoList, _ service: Service, _ room: ListLimits, for client: Client) {
        self.list = list
        self.service = service
        self.room = room
        share = room.unsent.share(of: client.address().flatMap { ClientNetwork($0) })
        isWanted = client.isThere
    }

    deinit { share.give(heldBytes) }

    /// Reads the first chunk and makes the first piece, so a failure can still be the answer. Returns the place after
    /// which the next page begins; `nil`: there is no next page.
    func begin() async throws -> TodoCursor? {
        // One more todo than the page shows tells whether there is a next page.
        try await read(after: list.cursor, list.limit.map { $0 + 1 } ?? TodoList.chunkCount)
        var next: TodoCursor?
        if let limit = list.limit, todos.count > limit { next = TodoCursor(after: todos[limit - 1]) }
        if list.limit == nil {
            cursor = todos.count < TodoList.chunkCount ? nil : todos.last.map { TodoCursor(after: $0) }
        } else {
            if next != nil { todos.removeLast() }
            if todos.count > TodoList.chunkCount, heldBytes > TodoList.lightBytes { keepPlaces() }
        }
        madePiece = try makePiece()
        return next
    }

    /// The body of the answer, after `begin`. A list that is already complete is one buffer, which is sent in one
    /// write.
    var body: ResponseBody {
        if state == .atEnd, let madePiece { return ResponseBody(byteBuffer: madePiece) }
        return ResponseBody(asyncSequence: self)
    }

    func makeAsyncIterator() -> TodoListText { self }

    func next() async throws -> ByteBuffer? {
        if let piece = madePiece {
            madePiece = nil
            return piece
        }
        while state != .atEnd {
            if todos.isEmpty { try await readOn() }
            let piece = try makePiece()
            // The piece is empty if no todo of the chunk was left to show.
            if piece.readableBytes > 0 { return piece }
        }
        return nil
    }

    private func keepPlaces() {
        places = todos[TodoList.chunkCount...].map { TodoCursor(after: $0) }
        // A new array, since the old one would keep its memory.
        todos = Array(todos.prefix(TodoList.chunkCount))
        cursor = todos.last.map { TodoCursor(after: $0) }
        chunkBytes = todos.heldBytes
        hold(piece: 0)
    }

    private func readOn() async throws {
        hold(piece: 0)
        guard let start = cursor else { return }
        try await read(after: start, TodoList.chunkCount)
        let last = todos.last.map { TodoCursor(after: $0) }
        cursor = todos.count < TodoList.chunkCount ? nil : last
        guard let places else { return }
        let wanted = Set(places)
        todos.removeAll { !wanted.contains(TodoCursor(after: $0)) }
        if let last, let end = places.last, !list.scope.isOrdered(last, end) { cursor = nil }
    }

    private func read(after cursor: TodoCursor?, _ limit: Int) async throws {
        try await room.turns.run {
            guard isWanted() else { throw CancellationError() }
            guard state == .atStart ? !share.isUsedUp : !room.unsent.isFull else {
                throw Problem.unavailable
            }
            todos = try await service.page(after: cursor, limit: limit, isCompleted: list.isCompleted)
            // The memory counts before the next list has its turn, so the next one sees it.
            chunkBytes = todos.heldBytes
            hold(piece: 0)
        }
    }

    private func makePiece() throws -> ByteBuffer {
        guard isWanted() else { throw CancellationError() }
        var piece = ByteBuffer()
        piece.reserveCapacity(Swift.min(TodoList.pieceBytes, 3 + (todos.count - index) * 200))
        if state == .atStart { piece.writeStaticString("[") }
        state = .inside
        // Local variables: access to the properties for each todo would cost a tenth of the text.
        let todos = todos
        var index = index
        while index < todos.count, piece.readableBytes < TodoList.pieceBytes - TodoList.usualTodoBytes {
            if !isFirstTodo { piece.writeStaticString(",") }
            piece.writeJSON(todos[index])
            isFirstTodo = false
            index += 1
        }
        self.index = index
        if index == todos.count {
            drop()
            if cursor == nil {
                piece.writeStaticString("]\n")
                state = .atEnd
            }
        }
        hold(piece: state == .atEnd ? 0 : piece.readableBytes)
        return piece
    }

    private func drop() {
        todos = []
        index = 0
        chunkBytes = 0
    }

    /// Counts the memory of the chunk and of a piece of text.
    ///
    /// A small first chunk does not count before the first piece is made of it, since its task does not wait in between.
    /// A short list is one piece, which the server counts as an answer.
    private func hold(piece pieceBytes: Int) {
        if heldBytes == 0, state == .atStart, chunkBytes < TodoList.pieceBytes { return }
        let bytes = chunkBytes + pieceBytes
        share.add(bytes - heldBytes)
        heldBytes = bytes
    }
}

extension [Todo] {
    /// The approximate memory of the todos.
    fileprivate var heldBytes: Int {
        indices.reduce(0) { $0 + 200 + self[$1].externID.utf8.count + self[$1].text.utf8.count }
    }
}
