internal import CACSSockets
internal import Glibc

/// A connection that sends one request after the other, for one thread at a time. It supports only the part of HTTP/1.1
/// that the benchmarks need: answers must state their length.
///
/// The client has few lines, so that it leaves most of the processor to the nodes under test.
package final class HTTPConnection {
    /// A complete answer.
    package struct Answer {
        /// Any code: a refusal is an answer too.
        package var status: Int
        /// The bytes after the head, as they were sent.
        package var body: [UInt8]
    }

    private static let patienceSeconds = 30.0

    package let descriptor: Int32
    private var bytes: [UInt8] = []
    private var count = 0
    /// Bytes of head and body; `nil` until the head has arrived.
    private var expected: Int?
    private var headBytes = 0
    private var status = 0

    /// Connects to this machine. `isWaiting`: calls block, for 30 s at most.
    package init(port: UInt16, isWaiting: Bool) throws(BenchmarkError) {
        let host: [UInt8] = [127, 0, 0, 1]
        descriptor = cs_connect_stream(host, 4, port, host, 0)
        guard descriptor >= 0 else { throw .connectionFailed(port: port) }
        bytes = [UInt8](repeating: 0, count: 16 << 10)
        var entry = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        guard poll(&entry, 1, 5_000) == 1, cs_take_error(descriptor) == 0 else {
            // All properties have values, so `deinit` runs and closes the descriptor.
            throw .connectionFailed(port: port)
        }
        var one: Int32 = 1
        setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, socklen_t(MemoryLayout<Int32>.size))
        if isWaiting {
            _ = fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) & ~O_NONBLOCK)
            var limit = timeval(tv_sec: Int(Self.patienceSeconds), tv_usec: 0)
            setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    deinit { close(descriptor) }

    /// Sends one request. No answer may be outstanding.
    package func send(_ request: [UInt8]) throws(BenchmarkError) {
        guard Glibc.send(descriptor, request, request.count, Int32(MSG_NOSIGNAL)) == request.count else {
            throw .connectionLost
        }
    }

    /// Reads what has arrived. Returns the status once the answer is complete, otherwise `nil`.
    package func receive() throws(BenchmarkError) -> Int? {
        if count == bytes.count { bytes += [UInt8](repeating: 0, count: bytes.count) }
        guard bytes.count <= 256 << 20 else { throw .unreadableAnswer }
        let got = bytes.withUnsafeMutableBytes { room in
            room.baseAddress.map { read(descriptor, $0 + count, room.count - count) } ?? 0
        }
        guard got > 0 else {
            if got < 0, errno == EAGAIN || errno == EINTR { return nil }
            throw .connectionLost
        }
        count += got
        if expected == nil { try readHead() }
        guard let expected, count >= expected else { return nil }
        guard count == expected else { throw .unreadableAnswer }
        (count, self.expected) = (0, nil)
        return status
    }

    /// The body of the last complete answer.
    package var body: [UInt8] { Array(bytes[headBytes..<bodyEnd]) }
    private var bodyEnd = 0

    /// A header field of the last complete answer. `name` is in lower case.
    package func field(_ name: String) -> String? {
        let lines = String(decoding: bytes[..<headBytes], as: UTF8.self).split(whereSeparator: \.isNewline)
        let line = lines.first { $0.lowercased().hasPrefix(name + ":") }
        return line.map { String($0.dropFirst(name.count + 1).drop { $0 == " " }) }
    }

    /// Sends a request and waits for the answer.
    package func ask(_ request: [UInt8]) throws(BenchmarkError) -> Answer {
        try send(request)
        let stopwatch = Stopwatch()
        while true {
            if let status = try receive() { return Answer(status: status, body: body) }
            guard stopwatch.seconds < Self.patienceSeconds else { throw .noAnswer }
        }
    }

    private func readHead() throws(BenchmarkError) {
        guard let end = Self.headEnd(bytes, count) else { return }
        guard end >= 12, let status = Int(String(decoding: bytes[9..<12], as: UTF8.self)) else {
            throw .unreadableAnswer
        }
        self.status = status
        headBytes = end
        let length = Self.contentLength(bytes[..<end])
        guard let length = length ?? (status == 204 ? 0 : nil) else { throw .unreadableAnswer }
        expected = end + length
        bodyEnd = end + length
    }

    private static func headEnd(_ bytes: [UInt8], _ count: Int) -> Int? {
        bytes.withUnsafeBufferPointer { bytes in
            var index = 3
            while index < count {
                if bytes[index] == 10, bytes[index - 1] == 13, bytes[index - 2] == 10 { return index + 1 }
                index += 1
            }
            return nil
        }
    }

    private static func contentLength(_ head: ArraySlice<UInt8>) -> Int? {
        let name = Array("content-length:".utf8)
        return head.withUnsafeBufferPointer { head in
            var index = 0
            while index + name.count < head.count {
                if head[index] == 10, (0..<name.count).allSatisfy({ head[index + 1 + $0] | 0x20 == name[$0] | 0x20 }) {
                    var length = 0
                    for byte in head[(index + 1 + name.count)...] {
                        if byte == 32 { continue }
                        guard (48...57).contains(byte), length < 1 << 30 else { break }
                        length = length * 10 + Int(byte - 48)
                    }
                    return length
                }
                index += 1
            }
            return nil
        }
    }
}

/// Encodes requests.
package enum HTTPRequestText {
    /// `path` may have a query, and is not escaped.
    package static func get(_ path: String) -> [UInt8] { Array("GET \(path) HTTP/1.1\r\nHost: localhost\r\n\r\n".utf8) }

    /// The most items that `list` asks for.
    package static let longestList: Int = 150

    /// A request for 50 to 150 items, by its number. `start` ends with `?` or `&`.
    static func list(_ start: String, _ number: Int) -> [UInt8] {
        get("\(start)limit=\(longestList - number * 37 % 101)")
    }

    /// A read that must see the write which gave this token.
    package static func get(_ path: String, syncToken: String) -> [UInt8] {
        Array("GET \(path) HTTP/1.1\r\nHost: localhost\r\nSync-Token: \(syncToken)\r\n\r\n".utf8)
    }

    /// A request with a bearer token, and with JSON unless `body` is empty.
    package static func authorized(_ token: String, _ method: String, _ path: String, _ body: String = "") -> [UInt8] {
        let head: String = "\(method) \(path) HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(token)\r\n"
        let content: String =
            body.isEmpty ? "" : "Content-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n"
        return Array("\(head)\(content)\r\n\(body)".utf8)
    }

    package static func create(_ externID: String, _ text: String = "Buy groceries and cook dinner") -> [UInt8] {
        write("POST", "/todos", "{\"extern_id\":\"\(externID)\",\"todo\":\"\(text)\"}")
    }

    /// Completes or reopens a todo.
    package static func complete(_ externID: String, _ isCompleted: Bool = true) -> [UInt8] {
        write("PUT", "/todos/by-extern-id/\(externID)", "{\"completed\":\(isCompleted)}")
    }

    /// A request whose body is JSON.
    package static func write(_ method: String, _ path: String, _ body: String) -> [UInt8] {
        let head = "\(method) \(path) HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
        return Array("\(head)Content-Length: \(body.utf8.count)\r\n\r\n\(body)".utf8)
    }
}
