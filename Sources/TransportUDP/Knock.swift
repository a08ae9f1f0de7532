import Transport
import TransportKit

/// The first bytes of a dialler with a key that does not know whether the acceptor is a foreign agent.
///
///     knock     `EncryptedStream` envelope of a ping for any node; its nonce begins with "acs?"
///     welcome   d9, the answer of a node of this program; the handshake of `StreamSession` follows
///
/// An agent sees a valid ping. A node of this program recognises the length and the nonce without a key, so that the
/// handshake alone judges keys and clusters. The rest of the nonce is random, because two clusters may share a key.
enum Knock {
    /// The meaning of the acceptor's first bytes.
    enum Answer: Equatable {
        case needsMore
        case welcome
        /// An agent answers with an envelope.
        case encrypted
        case failed(ExchangeError)
    }

    static let welcome: UInt8 = 0xd9
    /// The type of the message with which an agent answers.
    static let ackType: UInt8 = 0x02

    /// 00, map {Node: "", SeqNo: 0}.
    private static let ping: [UInt8] = [[0, 0x82, 0xa4], Array("Node".utf8), [0xa0, 0xa5], Array("SeqNo".utf8), [0]]
        .flatMap { $0 }
    private static let marker = Array("acs?".utf8)
    private static let header = EncryptedStream.header(messageBytes: ping.count)
    private static let beginning = header + [ForeignSeal.version] + marker
    private static let byteCount = header.count + ping.count + ForeignSeal.overheadBytes

    static func bytes(sealedBy shared: ForeignStreams) -> [UInt8] { shared.envelope(ping, noncePrefix: marker) }

    /// Finds the end of a knock at the start of `bytes`.
    static func end(in bytes: ArraySlice<UInt8>) -> StreamFraming {
        guard bytes.starts(with: beginning.prefix(bytes.count)) else { return .invalid }
        return bytes.count < byteCount ? .needsMore : .complete(byteCount)
    }

    static func answer(_ bytes: [UInt8]) -> Answer {
        switch bytes.first {
        case nil: return .needsMore
        case welcome: return .welcome
        case EncryptedStream.type: return .encrypted
        case ExchangeSession.refusal:
            return ExchangeSession.wire.error(ofRefusal: bytes[...]).map(Answer.failed) ?? .needsMore
        // An acceptor without a key sends an error message in clear.
        case BareStream.errorType, CompressedMessage.type: return .failed(.otherKey)
        default: return .failed(.otherTransport)
        }
    }
}
