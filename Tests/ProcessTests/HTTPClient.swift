import ACSTestSupport
import Foundation

/// A client of one node that shares no code with it. It sends a request exactly as given, at most once, on a connection of
/// its own, and checks every byte of the answer.
struct HTTPClient: Sendable {
    enum Failed: Error {
        /// Nothing was sent.
        case notConnected
        /// The node did not end the connection in time.
        case noEnd
    }

    /// The node's address. One of IPv6 has brackets.
    var host = "127.0.0.1"
    var port: Int
    /// The node's database. A request to `/admin` without a token gets the admin token that lies beside it, if any.
    var databasePath: String?

    /// The admin token that the node has made.
    var madeAdminToken: String? {
        let text = databasePath.flatMap { try? String(contentsOfFile: $0 + "-admin-token", encoding: .utf8) }
        return text.map { String($0.prefix { $0 != "\n" }) }
    }

    func get(_ path: String, _ fields: [String] = []) async throws -> HTTPAnswer {
        try await send("GET", path, nil as [UInt8]?, fields: fields)
    }

    /// - Parameters:
    ///   - type: the content type of the body; `nil`: none.
    ///   - fields: further header lines.
    func send(
        _ method: String, _ path: String, _ body: String? = nil, type: String? = "application/json",
        fields: [String] = []
    ) async throws -> HTTPAnswer {
        try await send(method, path, body.map { Array($0.utf8) }, type: type, fields: fields)
    }

    func send(
        _ method: String, _ path: String, _ body: [UInt8]?, type: String? = "application/json", fields: [String] = []
    ) async throws -> HTTPAnswer {
        var lines = ["\(method) \(path) HTTP/1.1", "Host: \(host):\(port)", "Connection: close"] + fields
        if path.hasPrefix("/admin/"), !fields.contains(where: { $0.hasPrefix("Authorization:") }),
            let token = madeAdminToken
        {
            lines.append("Authorization: Bearer \(token)")
        }
        if let body {
            lines.append("Content-Length: \(body.count)")
            if let type { lines.append("Content-Type: \(type)") }
        }
        let head = lines.map { $0 + "\r\n" }.joined() + "\r\n"
        return try HTTPAnswer(try await exchange(Array(head.utf8) + (body ?? [])), toHead: method == "HEAD")
    }

    /// Creates a todo; `text` and `externID` go out unescaped.
    func create(_ externID: String, _ text: String = "text") async throws -> HTTPAnswer {
        try await send("POST", "/todos", #"{"extern_id":"\#(externID)","todo":"\#(text)"}"#)
    }

    /// Sends `request` and returns all bytes until the node ended the connection.
    func exchange(_ request: [UInt8]) async throws -> [UInt8] { try await offPool { try exchangeNow(request) } }

    /// Reads while it writes: a node that answers before it has the whole request may not read the rest.
    private func exchangeNow(_ request: [UInt8]) throws -> [UInt8] {
        let descriptor = try connect()
        defer { close(descriptor) }
        var rest = request[...]
        var answer: [UInt8] = []
        let chunk = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: 65_536)
        defer { chunk.deallocate() }
        let deadline = ContinuousClock.now + Patience.time
        while ContinuousClock.now < deadline {
            var state = pollfd(fd: descriptor, events: Int16(rest.isEmpty ? POLLIN : POLLIN | POLLOUT), revents: 0)
            guard poll(&state, 1, 100) > 0 else { continue }
            if Int32(state.revents) & (POLLIN | POLLHUP | POLLERR) != 0 {
                let count = recv(descriptor, chunk.baseAddress, chunk.count, Int32(MSG_DONTWAIT))
                if count > 0 { answer += UnsafeBufferPointer(start: chunk.baseAddress, count: count) }
                // A reset ends the answer too. `HTTPAnswer` checks whether it is complete.
                if count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR) { return answer }
            }
            if Int32(state.revents) & POLLOUT != 0, !rest.isEmpty {
                let count = rest.withUnsafeBytes {
                    Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
                }
                if count > 0 { rest = rest.dropFirst(count) }
                if count < 0, errno != EAGAIN, errno != EINTR { rest = [] }
            }
        }
        throw Failed.noEnd
    }

    private func connect() throws -> Int32 {
        var hints = addrinfo()
        hints.ai_flags = AI_NUMERICHOST
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        defer { if found != nil { freeaddrinfo(found) } }
        guard getaddrinfo(host.trimmingCharacters(in: ["[", "]"]), "\(port)", &hints, &found) == 0,
            let address = found?.pointee
        else { throw Failed.notConnected }
        let descriptor = socket(address.ai_family, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        // It limits `connect` too.
        var limit = timeval(tv_sec: Patience.seconds, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        guard Glibc.connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 else {
            close(descriptor)
            throw Failed.notConnected
        }
        return descriptor
    }
}

/// Runs blocking code on a thread of its own: others need not wait for a node that stands still.
func offPool<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try body() }) }
    }
}

extension String {
    /// Every byte as a percent sign and two hexadecimal digits.
    var percentEncoded: String {
        utf8.map { "%" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
