internal import ACSMembership

/// The protocol of one connection, without I/O. After each `receive`, call `next` until it returns `nil`.
struct RPCSession: Sendable {
    enum Effect: Sendable {
        case send([UInt8])
        case serve(RPCRequest, RPCRequestHeader)
        /// The last effect. The bytes may be empty.
        case close(after: [UInt8])
    }

    private enum State {
        case new, greeted, admitted, closed
        /// The key was wrong. The next request closes the connection: an earlier close could hide the error from
        /// Serf's client.
        case refused
    }

    /// Header and body together.
    static let maxRequestBytes = 16 << 10

    private let key: [UInt8]?
    private var state = State.new
    private var input: ArraySlice<UInt8> = []

    /// - Parameter key: `nil` admits every client after the handshake.
    init(key: [UInt8]?) { self.key = key }

    var isAdmitted: Bool { state == .admitted }

    mutating func receive(_ bytes: some Sequence<UInt8>) {
        // The copy frees the requests that were read.
        if state != .closed { input = (Array(input) + bytes)[...] }
    }

    mutating func next() -> Effect? {
        guard !input.isEmpty else { return nil }
        guard state != .refused else { return close() }
        var reader = MessagePackReader(input.prefix(Self.maxRequestBytes))
        do throws(MessagePackError) {
            let header = try RPCRequestHeader(from: &reader)
            // An unknown command may have a body, so the start of the next request is unknown too.
            guard let command = header.command else { return close(header.answer(error: "Unsupported command")) }
            let body = command.hasBody ? try RPCRequestBody(from: &reader) : RPCRequestBody()
            input = input[reader.position...]
            do throws(RPCRefusal) {
                return try handle(command, header, body)
            } catch {
                return .send(header.answer(refusing: error))
            }
        } catch {
            if case .truncated = error, input.count < Self.maxRequestBytes { return nil }
            return close()
        }
    }

    private mutating func handle(
        _ command: RPCRequestHeader.Command, _ header: RPCRequestHeader, _ body: RPCRequestBody
    ) throws(RPCRefusal) -> Effect {
        if command == .handshake {
            guard body.number("Version") == 1 else { throw RPCRefusal("Unsupported IPC version") }
            guard state == .new else { throw RPCRefusal("Handshake already performed") }
            state = key == nil ? .admitted : .greeted
            return .send(header.answer())
        }
        guard state != .new else { return close(header.answer(refusing: RPCRefusal("Handshake required"))) }
        if command == .auth {
            state = isKey(Array(body.text("AuthKey").utf8)) ? .admitted : .refused
            return .send(header.answer(error: isAdmitted ? "" : "Invalid authentication token"))
        }
        guard isAdmitted else { throw .authenticationRequired }
        return .serve(try RPCRequest(command, body), header)
    }

    /// The time depends only on the length of `given`.
    private func isKey(_ given: [UInt8]) -> Bool {
        guard let key, !key.isEmpty else { return given.isEmpty }
        var difference = key.count ^ given.count
        for (index, byte) in given.enumerated() { difference |= Int(byte ^ key[index % key.count]) }
        return difference == 0
    }

    private mutating func close(_ last: [UInt8] = []) -> Effect {
        (state, input) = (.closed, [])
        return .close(after: last)
    }
}
