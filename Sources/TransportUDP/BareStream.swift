import Transport
import TransportKit

/// A membership exchange in clear, which is one of memberlist's streams: its messages have no length in front, and it
/// has errors instead of a handshake. An arriving message may be a `CompressedMessage`.
///
/// Each search for the end of a message starts at the beginning of the message. A peer that sends single bytes could
/// make this a quadratic effort. Therefore a long message is searched again only when it has grown by an eighth, or
/// after a delay. The delay is 20 ms at first and doubles up to 5 s while the message grows slowly.
struct BareStream: Sendable {
    typealias Output = ExchangeSession.Output

    /// Up to this size a message is searched whenever bytes arrive.
    static let alwaysLookedAtBytes = 4 * 1024
    /// The first `lookDelay` after the message has grown by an eighth.
    static let shortestLookDelay: Duration = .milliseconds(20)
    /// The longest error message that is searched for a known text.
    private static let maxErrorBytes = 1_024

    static let errorType: UInt8 = 0x0d
    static let encryptionNotConfigured = "Remote state is encrypted and encryption is not configured"
    static let remoteNotEncrypted = "Encryption is configured but remote state is not encrypted"

    private let isDialler: Bool
    private let end: StreamFraming.Finder
    private let shared: ForeignStreams
    /// The size of all decompressed messages, for the limit of the connection.
    private var expandedBytes = 0
    private var buffer: [UInt8] = []
    private var position = 0
    private var isFirst = true
    private var isOver = false
    /// The size of the message at the last search that did not find its end.
    private var lookedAtBytes = 0
    /// The number of `look` calls since the message last grew by an eighth between two searches.
    private var lookCount = 0

    init(isDialler: Bool, shared: ForeignStreams, end: @escaping StreamFraming.Finder) {
        self.isDialler = isDialler
        self.end = end
        self.shared = shared
    }

    /// memberlist's answer to a stream that it refuses: 0d, map {Error: text}.
    static func error(_ text: String) -> [UInt8] {
        var message: [UInt8] = [errorType, 0x81, 0xa5] + Array("Error".utf8) + [0xda]
        message.append(bigEndian: UInt16(text.utf8.count))
        return message + Array(text.utf8)
    }

    /// Handles bytes from the peer.
    mutating func receive(_ bytes: UnsafeRawBufferPointer) -> [Output] {
        if isOver { return [] }
        if position == buffer.count {
            buffer.removeAll(keepingCapacity: buffer.count <= 128 * 1024)
            position = 0
        } else if position > 64 * 1024 {
            buffer.removeFirst(position)
            position = 0
        }
        buffer.append(contentsOf: bytes)
        return steps(isForced: false)
    }

    /// How long to wait before `look`, unless more bytes arrive; `nil` when there are no new bytes to search.
    var lookDelay: Duration? {
        guard !isOver, lookedAtBytes > 0, rest.count > lookedAtBytes else { return nil }
        return Self.shortestLookDelay * (1 << min(lookCount, 8))
    }

    /// Searches all arrived bytes for the end of a message.
    mutating func look() -> [Output] {
        guard lookDelay != nil else { return [] }
        lookCount += 1
        return steps(isForced: true)
    }

    /// Handles the end of the peer's bytes. `isReset`: the connection was reset instead of closed.
    mutating func receiveEnd(isReset: Bool) -> [Output] {
        if isOver { return [] }
        let outputs = look()
        if isOver { return outputs }
        guard rest.isEmpty, !isReset else { return outputs + [failed(.closed)] }
        // Without a handshake, only the first answer shows which protocol the other side speaks.
        if isDialler, isFirst { return outputs + [failed(.otherTransport)] }
        isOver = true
        return outputs + [.ended]
    }

    private var rest: ArraySlice<UInt8> { buffer[position...] }

    private mutating func steps(isForced: Bool) -> [Output] {
        var outputs: [Output] = []
        while !isOver, let step = step(isForced: isForced) { outputs.append(step) }
        return outputs
    }

    /// Handles the next message; `nil` when more bytes are needed. `isForced` searches for its end in any case.
    private mutating func step(isForced: Bool) -> Output? {
        guard let first = rest.first else { return nil }
        if isFirst, isDialler {
            switch first {
            case ExchangeSession.refusal: return takeRefusal()
            case EncryptedStream.type: return failed(.otherKey)
            case 0...0x0d, ClusterLabel.type: break
            default: return failed(.otherTransport)
            }
        }
        if first == CompressedMessage.type { return takeCompressed() }
        let bytes = rest.count
        let hasGrown = bytes - lookedAtBytes >= lookedAtBytes / 8
        let isAtLimit = bytes <= Self.alwaysLookedAtBytes || bytes > ExchangeSession.maxMessageBytes
        guard isForced || hasGrown || isAtLimit else { return nil }
        switch end(rest) {
        case .needsMore:
            lookedAtBytes = bytes
            if hasGrown { lookCount = 0 }
            return bytes > ExchangeSession.maxMessageBytes ? failed(.tooLarge) : nil
        case .invalid:
            return failed(isDialler && Self.isKeyError(rest) ? .otherKey : .closed)
        case .complete(let count):
            guard count > 0, count <= ExchangeSession.maxMessageBytes, count <= bytes else { return failed(.tooLarge) }
            let message = Array(rest.prefix(count))
            position += count
            return deliver(message)
        }
    }

    private mutating func takeCompressed() -> Output? {
        switch CompressedMessage.read(rest.prefix(ExchangeSession.maxMessageBytes)) {
        case .cut: return rest.count > ExchangeSession.maxMessageBytes ? failed(.tooLarge) : nil
        case .invalid: return failed(.closed)
        case .whole(let codes):
            position = codes.endIndex
            do {
                let message = try shared.expand(codes, after: expandedBytes)
                expandedBytes += message.count
                return deliver(message)
            } catch {
                return failed(error)
            }
        }
    }

    private mutating func deliver(_ message: [UInt8]) -> Output {
        if isFirst, isDialler, Self.isKeyError(message[...]) { return failed(.otherKey) }
        isFirst = false
        (lookedAtBytes, lookCount) = (0, 0)
        return .message(message)
    }

    /// Reads a refusal from a node of this program, in the format of `StreamSession`.
    private mutating func takeRefusal() -> Output? { ExchangeSession.wire.error(ofRefusal: rest).map { failed($0) } }

    /// Whether a memberlist error message says that the keys do not match. The first letter of the text may be upper
    /// or lower case.
    static func isKeyError(_ message: ArraySlice<UInt8>) -> Bool {
        guard message.first == errorType, message.count < maxErrorBytes else { return false }
        let text = String(decoding: message, as: UTF8.self)
        return text.contains("ncryption is ") || text.contains("could decrypt the message")
    }

    private mutating func failed(_ error: ExchangeError) -> Output {
        isOver = true
        return .failed(error, refusal: nil, reply: [])
    }
}
