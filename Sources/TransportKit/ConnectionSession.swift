package import Transport

/// The protocol that a `StreamConnection` speaks, without I/O: `StreamSession`, or one with further formats.
package protocol ConnectionSession {
    mutating func handle(_ input: SessionInput) -> [SessionOutput]

    /// Whether a reset would show another transport.
    var hasHeardNothing: Bool { get }
    /// How long to wait before the input `look`; `nil` when it is not needed.
    var lookDelay: Duration? { get }
}

/// What a connection tells its session.
package enum SessionInput {
    case start
    case bytes([UInt8])
    case end(isReset: Bool)
    /// `lookDelay` has passed.
    case look
}

/// As `StreamSession.Output`, for any format.
package enum SessionOutput {
    case write([UInt8])
    case established(opening: [UInt8], any FrameEncoder)
    case message([UInt8])
    /// With `isWhole` the peer does not receive any more either.
    case ended(isWhole: Bool)
    case failed(ExchangeError, refusal: Refusal?, reply: [UInt8])
}

/// As `StreamWriter`, for any format.
package protocol FrameEncoder: Sendable {
    func frame(_ message: [UInt8]) -> [UInt8]
    func end() -> [UInt8]
}

extension StreamWriter: FrameEncoder {}

extension StreamSession: ConnectionSession {
    /// Never needed: frames have lengths.
    package var lookDelay: Duration? { nil }

    package mutating func handle(_ input: SessionInput) -> [SessionOutput] {
        let outputs: [Output] =
            switch input {
            case .start: start()
            case .bytes(let bytes): receive(bytes)
            case .end(let isReset): receiveEnd(isReset: isReset)
            case .look: []
            }
        return outputs.map { output in
            switch output {
            case .write(let bytes): .write(bytes)
            case .established(let opening, let writer): .established(opening: opening, writer)
            case .message(let message): .message(message)
            case .ended: .ended(isWhole: true)
            case .failed(let error, let refusal, let reply): .failed(error, refusal: refusal, reply: reply)
            }
        }
    }
}
