import Transport

/// The arriving direction of a membership exchange with a foreign agent that has a key.
///
///     0a, length u32 big-endian, `ForeignSeal` envelope of a message or of a `CompressedMessage`
///
/// A direction has at most one message, as in memberlist. Nothing ties an envelope to its connection, so an attacker
/// could add further ones.
///
/// User messages are refused. Serf sends none on streams, and nodes of this program change their keys with them. A
/// recording of such a change must never work.
struct EncryptedStream: Sendable {
    typealias Output = ExchangeSession.Output

    static let type: UInt8 = 0x0a
    static let maxEnvelopeBytes = ExchangeSession.maxMessageBytes + ForeignSeal.overheadBytes + ForeignSeal.blockBytes

    private static let userType: UInt8 = 0x08

    private enum State { case awaitingMessage, awaitingEnd, over }

    private let isDialler: Bool
    private let shared: ForeignStreams
    private var state = State.awaitingMessage
    private var buffer: [UInt8] = []

    init(isDialler: Bool, shared: ForeignStreams) { (self.isDialler, self.shared) = (isDialler, shared) }

    /// The bytes in front of the envelope of a message.
    static func header(messageBytes: Int) -> [UInt8] {
        var header = [type]
        header.append(bigEndian: UInt32(messageBytes + ForeignSeal.overheadBytes))
        return header
    }

    /// Handles at least one byte from the peer. An acceptor's exchange is established when the message is opened.
    mutating func receive(_ bytes: UnsafeRawBufferPointer) -> [Output] {
        switch state {
        case .over: return []
        case .awaitingEnd: return fail(.closed)
        case .awaitingMessage:
            guard isDialler || shared.admitUnproven(bytes.count, after: buffer.count) else {
                return fail(.closed, refusal: .tooManyExchanges)
            }
            buffer.append(contentsOf: bytes)
            return takeEnvelope()
        }
    }

    /// Handles the end of the peer's bytes. `isReset`: the connection was reset instead of closed.
    mutating func receiveEnd(isReset: Bool) -> [Output] {
        if state == .over { return [] }
        guard buffer.isEmpty, !isReset else { return fail(.closed) }
        state = .over
        return [.ended]
    }

    private mutating func takeEnvelope() -> [Output] {
        guard buffer.first == Self.type else { return fail(.otherKey) }
        var reader = ByteReader(buffer.dropFirst())
        guard let length = try? reader.integer(UInt32.self) else { return [] }
        guard length <= Self.maxEnvelopeBytes else { return fail(.tooLarge) }
        guard let envelope = try? reader.slice(Int(length)) else { return [] }
        switch shared.open(envelope, header: Array(buffer[..<envelope.startIndex])) {
        case .failure(.otherKey): return fail(.otherKey, refusal: .otherKey)
        case .failure(.replayed): return [.replayed] + fail(.closed)
        case .success(let content):
            do {
                let message = try message(in: content)
                (state, buffer) = (.awaitingEnd, [])
                let opening: [Output] = isDialler ? [] : [.established(.membership, .encrypted(shared))]
                return opening + [.message(message)] + (reader.isAtEnd ? [] : fail(.closed))
            } catch {
                return fail(error)
            }
        }
    }

    private func message(in content: [UInt8]) throws(ExchangeError) -> [UInt8] {
        var message = content
        if case .whole(let codes) = CompressedMessage.read(content[...]) { message = try shared.expand(codes) }
        guard message.count <= ExchangeSession.maxMessageBytes else { throw .tooLarge }
        guard PacketCodec.isMembershipMessage(message[...]), message.first != Self.userType else { throw .closed }
        if isDialler, BareStream.isKeyError(message[...]) { throw .otherKey }
        return message
    }

    private mutating func fail(_ error: ExchangeError, refusal: Refusal? = nil) -> [Output] {
        (state, buffer) = (.over, [])
        return [.failed(error, refusal: refusal, reply: [])]
    }
}
