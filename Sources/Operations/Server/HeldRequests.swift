internal import HTTPTypes
internal import NIOCore

/// The requests of one connection or stream whose answers have not ended. They take memory from `CommonRoom.requests`.
struct HeldRequests {
    /// The first bytes of a request do not count if no other request is before it. Most requests with a body are
    /// smaller, so they find room when larger ones do not. The number of connections and streams bounds the sum.
    static let freeBytes = 4 << 10

    private struct Held {
        var bytes: Int
        var freeBytes: Int

        var countedBytes: Int { max(0, bytes - freeBytes) }
    }

    private let share: SharedRoom.Share
    /// The oldest first.
    private var requests = CircularBuffer<Held>(initialCapacity: 2)

    init(share: SharedRoom.Share) { self.share = share }

    var count: Int { requests.count }

    /// Adds a new request. Returns `false`, and changes nothing, if there is no room for its header.
    mutating func begin(_ head: HTTPRequest) -> Bool {
        let request = Held(bytes: head.heldBytes, freeBytes: requests.isEmpty ? Self.freeBytes : 0)
        guard share.take(request.countedBytes) else { return false }
        requests.append(request)
        return true
    }

    /// Adds bytes of the newest request's body. Returns `false`, and changes nothing, if there is no room.
    mutating func add(_ count: Int) -> Bool {
        // The request has its answer already. Its reader discards the rest of the body.
        guard var request = requests.last else { return true }
        let before = request.countedBytes
        request.bytes += count
        guard share.take(request.countedBytes - before) else { return false }
        requests[requests.index(before: requests.endIndex)] = request
        return true
    }

    /// Removes the oldest request, which has its answer.
    mutating func end() { share.give(requests.popFirst()?.countedBytes ?? 0) }

    /// Removes all requests. They get no answer any more.
    mutating func endAll() {
        while !requests.isEmpty { end() }
    }
}

extension HTTPRequest {
    /// The approximate memory of a request without its body.
    fileprivate var heldBytes: Int {
        headerFields.reduce(1 << 10) { $0 + $1.name.rawName.utf8.count + $1.value.utf8.count }
    }
}
