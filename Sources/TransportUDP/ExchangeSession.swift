internal import Keys
import Transport
import TransportKit

/// One side of an exchange: the handshake, then messages. Works without I/O: it takes bytes and returns outputs.
///
///     clear membership   memberlist's stream both ways, after the dialler's `ClusterLabel`; first byte 00..0d or f4
///     all others         `StreamSession` with the marks d4 (clear), d8 (sealed) and df (refusal); the opening is the
///                        channel u8
struct ExchangeSession {
    enum Role: Hashable, Sendable {
        case dialler(Channel)
        case acceptor
    }

    enum Output {
        case write([UInt8])
        /// The handshake has succeeded, and messages can be sent through the writer.
        case established(Channel, FrameWriter)
        case message([UInt8])
        /// The peer has closed after its last message: none is missing.
        case ended
        /// The session has ended with an error. `reply` holds the last bytes to send, `refusal` is reported to the
        /// operator.
        case failed(ExchangeError, refusal: Refusal?, reply: [UInt8])
    }

    /// The largest message in an exchange, in bytes.
    static let maxMessageBytes = 1024 * 1024
    static let clearHello: UInt8 = 0xd4
    static let sealedHello: UInt8 = 0xd8
    static let refusal: UInt8 = 0xdf
    static let wire = StreamProtocol(
        clearMark: [clearHello], sealedMark: [sealedHello], refusalMark: [refusal], versions: 1...1, openingBytes: 1,
        maxMessageBytes: maxMessageBytes, isKnownOpening: { Channel(rawValue: $0[0]) != nil })

    private enum Stream {
        /// An acceptor that does not know the dialler's format yet, with the bytes that have arrived.
        case undecided([UInt8])
        case framed(StreamSession)
        case bare(BareStream)
        case over
    }

    private let role: Role
    private let label: ClusterLabel
    private let keys: StreamKeys
    private let membershipStreamEnd: StreamFraming.Finder
    private var stream = Stream.undecided([])

    /// `key` is the subkey for `cluster`; `nil` means in clear.
    init(role: Role, cluster: ClusterName, key: Subkey?, membershipStreamEnd: @escaping StreamFraming.Finder) {
        self.init(role: role, cluster: cluster, keys: StreamKeys(key), membershipStreamEnd: membershipStreamEnd)
    }

    init(role: Role, cluster: ClusterName, keys: StreamKeys, membershipStreamEnd: @escaping StreamFraming.Finder) {
        self.role = role
        label = ClusterLabel(cluster)
        self.keys = keys
        self.membershipStreamEnd = membershipStreamEnd
    }

    /// Whether the exchange is a clear memberlist stream, whose directions end separately.
    var isBare: Bool {
        if case .bare = stream { true } else { false }
    }

    /// Must be called once, when the connection is established.
    mutating func start() -> [Output] {
        guard case .dialler(let channel) = role else { return [] }
        if keys.dialsClear && channel == .membership {
            return (label.header.isEmpty ? [] : [.write(label.header)]) + beginBare(isDialler: true)
        }
        return beginFramed(.dialler(opening: [channel.rawValue]))
    }

    /// Handles bytes from the peer.
    mutating func receive(_ bytes: UnsafeRawBufferPointer) -> [Output] {
        if bytes.isEmpty { return [] }
        switch stream {
        case .over: return []
        case .undecided(let begun): return accept(begun + bytes)
        case .bare(var bare):
            stream = .over
            defer { stream = .bare(bare) }
            return bare.receive(bytes)
        case .framed(var session):
            stream = .over
            defer { stream = .framed(session) }
            return Self.outputs(session.receive(bytes))
        }
    }

    /// Handles bytes from the peer.
    mutating func receive(_ bytes: some Collection<UInt8>) -> [Output] { Array(bytes).withUnsafeBytes { receive($0) } }

    /// How long to wait before `look`, unless more bytes arrive; `nil` when there are no new bytes to search.
    var lookDelay: Duration? {
        if case .bare(let bare) = stream { bare.lookDelay } else { nil }
    }

    /// Searches all arrived bytes for the end of a message.
    mutating func look() -> [Output] {
        guard case .bare(var bare) = stream else { return [] }
        stream = .over
        defer { stream = .bare(bare) }
        return bare.look()
    }

    /// Handles the end of the peer's bytes. `isReset`: the connection was reset instead of closed.
    mutating func receiveEnd(isReset: Bool = false) -> [Output] {
        switch stream {
        case .over: return []
        case .undecided:
            stream = .over
            return [.failed(.closed, refusal: nil, reply: [])]
        case .bare(var bare):
            defer { stream = .bare(bare) }
            return bare.receiveEnd(isReset: isReset)
        case .framed(var session):
            defer { stream = .framed(session) }
            return Self.outputs(session.receiveEnd(isReset: isReset))
        }
    }

    /// Chooses the format from the dialler's first bytes.
    private mutating func accept(_ bytes: [UInt8]) -> [Output] {
        switch bytes[0] {
        case 0x0a:
            // This is memberlist's own encryption, which is not supported.
            return keys.subkeys.isEmpty ? refuse(.sealed, BareStream.encryptionNotConfigured) : refuse(.otherKey, nil)
        case 0...0x0d, ClusterLabel.type:
            guard keys.acceptsClear else { return refuse(.clearText, BareStream.remoteNotEncrypted) }
            switch label.read(bytes[...]) {
            case .own(let rest): return beginBare(isDialler: false) + receive(rest)
            case .other(let cluster):
                stream = .over
                let reply = Self.wire.refusal(by: label.cluster)
                return [.failed(.closed, refusal: .otherCluster(cluster), reply: reply)]
            case .cut:
                stream = .undecided(bytes)
                return []
            }
        default: return beginFramed(.acceptor) + receive(bytes)
        }
    }

    private mutating func refuse(_ refusal: Refusal, _ text: String?) -> [Output] {
        stream = .over
        return [.failed(.otherKey, refusal: refusal, reply: text.map(BareStream.error) ?? [])]
    }

    private mutating func beginBare(isDialler: Bool) -> [Output] {
        stream = .bare(BareStream(isDialler: isDialler, end: membershipStreamEnd))
        return [.established(.membership, .bare)]
    }

    private mutating func beginFramed(_ role: StreamSession.Role) -> [Output] {
        var session = StreamSession(role: role, protocol: Self.wire, cluster: label.cluster, keys: keys)
        defer { stream = .framed(session) }
        return Self.outputs(session.start())
    }

    private static func outputs(_ outputs: [StreamSession.Output]) -> [Output] {
        outputs.map { output in
            switch output {
            case .write(let bytes): .write(bytes)
            // The session accepts only openings that are channels.
            case .established(let opening, let writer):
                .established(Channel(rawValue: opening[0]) ?? .replication, .framed(writer))
            case .message(let message): .message(message)
            case .ended: .ended
            case .failed(let error, let refusal, let reply): .failed(error, refusal: refusal, reply: reply)
            }
        }
    }
}
