internal import ACSOperations
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

/// The requests of one connection or stream whose answers have not ended, the oldest first. They take memory from
/// `CommonRoom.requests`.
struct HeldRequests {
    /// The first bytes of a request do not count if no other request is before it. Most requests with a body are
    /// smaller, so they find room when larger ones do not. The number of connections and streams bounds the sum.
    static let freeBytes = 4 << 10

    /// A request whose turn has come.
    struct Turn: Sendable {
        let head: HTTPRequest
        let body: Responder.Body
    }

    /// One request. It is a class, so that a look into the queue does not copy it.
    private final class Held {
        let head: HTTPRequest
        var body = ByteBuffer()
        /// `nil` while more of the body is awaited.
        var end: Result<Void, any Error>?
        /// Waits for the body, if the request's turn came before that.
        var reader: AsyncThrowingStream<ByteBuffer, any Error>.Continuation?
        var bytes: Int
        let freeBytes: Int

        init(_ head: HTTPRequest, freeBytes: Int) {
            (self.head, bytes, self.freeBytes) = (head, head.heldBytes, freeBytes)
        }

        var countedBytes: Int { max(0, bytes - freeBytes) }

        func handOver() {
            guard let end, let reader else { return }
            reader.yield(with: end.map { body })
            reader.finish()
            (body, self.reader) = (ByteBuffer(), nil)
        }
    }

    private let share: SharedRoom.Share
    private let maximumBodyBytes: Int
    private let largerLimit: CommonRoom.BodyLimit
    private var requests = CircularBuffer<Held>(initialCapacity: 2)

    init(share: SharedRoom.Share, maximumBodyBytes: Int, largerLimit: @escaping CommonRoom.BodyLimit) {
        (self.share, self.maximumBodyBytes, self.largerLimit) = (share, maximumBodyBytes, largerLimit)
    }

    var count: Int { requests.count }

    /// Whether the connection ends after the newest request.
    var isNewestLast: Bool { requests.last?.head.headerFields.value(of: .connection) == "close" }

    /// Adds a new request. Returns `false`, and changes nothing, if there is no room for its header.
    mutating func begin(_ head: HTTPRequest) -> Bool {
        let request = Held(head, freeBytes: requests.isEmpty ? Self.freeBytes : 0)
        guard share.take(request.countedBytes) else { return false }
        requests.append(request)
        return true
    }

    /// Adds a part of the newest request's body. Returns `false`, and changes nothing, if there is no room. A body ends
    /// with the part that makes it too long, and later parts are dropped.
    func add(_ part: ByteBuffer) -> Bool {
        guard let request = unfinished else { return true }
        let bytes = request.bytes + part.readableBytes
        guard share.take(max(0, bytes - request.freeBytes) - request.countedBytes) else { return false }
        request.bytes = bytes
        // A copy, since a small part would keep the whole buffer that it arrived in.
        request.body.writeImmutableBuffer(part)
        let length = request.body.readableBytes
        if length > maximumBodyBytes, length > largerLimit(request.head) ?? 0 { endBody(.success(())) }
        return true
    }

    /// Ends the body of the newest request, if that is still awaited. Its reader gets the body or the error.
    func endBody(_ end: Result<Void, any Error>) {
        guard let request = unfinished else { return }
        request.end = end
        request.handOver()
    }

    /// The oldest request, for its answer. Call this once for each request.
    func beginTurn() -> Turn? {
        guard let request = requests.first else { return nil }
        if case .success = request.end { return Turn(head: request.head, body: .whole(request.body)) }
        let (body, reader) = AsyncThrowingStream.makeStream(of: ByteBuffer.self)
        request.reader = reader
        request.handOver()
        return Turn(head: request.head, body: .arriving(RequestBody(asyncSequence: body)))
    }

    /// Removes the oldest request, which has its answer.
    mutating func end() { share.give(requests.popFirst()?.countedBytes ?? 0) }

    /// Removes all requests. They get no answer any more.
    mutating func endAll() {
        endBody(.failure(ChannelError.ioOnClosedChannel))
        while !requests.isEmpty { end() }
    }

    private var unfinished: Held? { requests.last.flatMap { $0.end == nil ? $0 : nil } }
}

extension HTTPRequest {
    /// The approximate memory of a request without its body.
    fileprivate var heldBytes: Int {
        headerFields.reduce((1 << 10) + (path?.utf8.count ?? 0)) {
            $0 + $1.name.rawName.utf8.count + $1.value.utf8.count
        }
    }
}
