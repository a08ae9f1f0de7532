import TransportKit

/// Encodes the messages of one direction of an established exchange.
enum FrameWriter: FrameEncoder {
    /// A membership exchange in clear: memberlist's messages need no frame, and the stream has no end mark.
    case bare
    /// A membership exchange with a foreign agent that has a key. It has no end mark either.
    case encrypted(ForeignStreams)
    case framed(StreamWriter)

    static let clear = FrameWriter.framed(.clear)

    /// Encodes one message. Messages must be sent in the order of these calls.
    func frame(_ message: [UInt8]) -> [UInt8] {
        switch self {
        case .bare: message
        case .encrypted(let shared): shared.envelope(message)
        case .framed(let writer): writer.frame(message)
        }
    }

    /// Encodes the end mark, which tells the peer that no message is missing. Empty when the format has no such mark.
    func end() -> [UInt8] {
        switch self {
        case .bare, .encrypted: []
        case .framed(let writer): writer.end()
        }
    }
}
