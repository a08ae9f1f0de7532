internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// The JSON array of a list of records. Without a limit it is made in parts while it is sent, so the node holds one part.
///
/// `@unchecked Sendable`: only the task that answers the request uses the list.
final class RecordListText: AsyncSequence, AsyncIteratorProtocol, @unchecked Sendable {
    /// A page with a limit ends early at the first size, and a part of a whole list at the second.
    private static let maximumBytes = (page: RecordSelection.maximumPageBytes, part: 256 << 10)

    private let node: Node
    /// `nil`: the list is one page.
    private var parts: RecordParts?
    private let share: SharedRoom.Share
    private let isWanted: @Sendable () -> Bool
    private var query: RecordQuery
    private var (isAtStart, isAtEnd) = (true, false)
    private var first: ByteBuffer?
    private var heldBytes = 0

    init(_ list: RecordList, _ node: Node, _ unsent: SharedRoom, for client: Client) {
        (self.node, query, isWanted) = (node, list.selection.query, client.isThere)
        share = unsent.share(of: client.address().flatMap { ClientNetwork($0) })
        query.maxBytes = list.isPaged ? Self.maximumBytes.page : Self.maximumBytes.part
        parts = list.isPaged ? nil : RecordParts(query, isWanted: isWanted)
    }

    deinit { share.give(heldBytes) }

    /// Reads the first page, so a failure can still be the answer. Returns the text and the cursor of the next page if
    /// that is the whole answer. Otherwise this sequence has the text.
    func begin() async throws -> (text: ByteBuffer, next: [FieldValue.Content]?)? {
        guard !share.isUsedUp else { throw Problem.unavailable }
        let text = try await read()
        guard !isAtEnd else { return (text, query.cursor) }
        first = text
        return nil
    }

    func makeAsyncIterator() -> RecordListText { self }

    func next() async throws -> ByteBuffer? {
        if let text = first.take() { return text }
        return isAtEnd ? nil : try await read()
    }

    private func read() async throws -> ByteBuffer {
        guard isWanted() else { throw CancellationError() }
        var rest: RecordParts? = parts
        guard let page = rest == nil ? try await node.page(query) : try await rest?.next(from: node) else {
            throw Problem.unexpected
        }
        (parts, query.cursor, isAtEnd) = (rest, page.next, rest?.isAtEnd ?? true)
        let form = RecordForm(query.columns)
        var text = ByteBuffer()
        text.reserveCapacity(3 + page.rowCount * query.columns.count * 32)
        if isAtStart { text.writeStaticString("[") }
        for index in 0..<page.rowCount {
            if index > 0 || !isAtStart { text.writeStaticString(",") }
            form.write(row: index, of: page, to: &text)
        }
        if isAtEnd { text.writeStaticString("]\n") }
        // The server counts a whole answer itself.
        let bytes = isAtStart && isAtEnd ? 0 : text.readableBytes
        share.add(bytes - heldBytes)
        (heldBytes, isAtStart) = (bytes, false)
        return text
    }
}
