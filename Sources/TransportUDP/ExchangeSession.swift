internal import Keys
import Transport
import TransportKit

/// One side of an exchange: the handshake, then messages. Works without I/O: it takes bytes and returns outputs.
///
///     clear membership   memberlist's stream both ways, after the dialler's `ClusterLabel`; first byte 00..0d or f4
///     foreign with key   `EncryptedStream` both ways, after the dialler's label; first byte 0a or f4
///     all others         `StreamSession` with the marks d4 (clear), d8 (sealed) and df (refusal); the opening is the
///                        channel u8; a label and a `Knock` may come first
struct ExchangeSession {
    enum Role: Hashable, Sendable {
        case dialler(Channel)
        /// Dials membership with a key, and first finds out whether the acceptor is a foreign agent.
        case knocker
        /// Dials membership in memberlist's encryption.
        case foreignDialler
        case acceptor
    }

    enum Output {
        case write([UInt8])
        /// The handshake has succeeded, and messages can be sent through the writer.
        case established(Channel, FrameWriter)
        case message([UInt8])
        /// The peer has closed after its last message: none is missing.
        case ended
        /// The peer has sent a recorded envelope. `failed` follows.
        case replayed
        /// The session has ended, since an agent has answered the knock. It needs a new connection by a `foreignDialler`.
        case redial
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
        /// A dialler that has knocked, with the bytes of the answer so far.
        case knocked([UInt8])
        case encrypted(EncryptedStream)
        case framed(StreamSession)
        case bare(BareStream)
        case over
    }

    private let role: Role
    private let label: ClusterLabel
    private let keys: StreamKeys
    private let foreign: ForeignStreams
    private let membershipStreamEnd: StreamFraming.Finder
    private var stream = Stream.undecided([])

    /// `key` is the subkey for `cluster`; `nil` means in clear. The session has no key for memberlist's encryption.
    init(role: Role, cluster: ClusterName, key: Subkey?, membershipStreamEnd: @escaping StreamFraming.Finder) {
        let foreign = ForeignStreams(ForeignSeal(cluster, keyring: Keyring(key: nil)))
        self.init(
            role: role, cluster: cluster, keys: StreamKeys(key), foreign: foreign,
            membershipStreamEnd: membershipStreamEnd)
    }

    init(
        role: Role, cluster: ClusterName, keys: StreamKeys, foreign: ForeignStreams,
        membershipStreamEnd: @escaping StreamFraming.Finder
    ) {
        self.role = role
        label = ClusterLabel(cluster)
        self.keys = keys
        self.foreign = foreign
        self.membershipStreamEnd = membershipStreamEnd
    }

    /// Whether the exchange is one of memberlist's streams, whose directions end separately.
    var isMemberlistStream: Bool {
        switch stream {
        case .bare, .encrypted: true
        case .undecided, .knocked, .framed, .over: false
        }
    }

    var isEncryptedStream: Bool { if case .encrypted = stream { true } else { false } }

    /// Must be called once, when the connection is established.
    mutating func start() -> [Output] {
        let labelling: [Output] = label.header.isEmpty ? [] : [.write(label.header)]
        switch role {
        case .acceptor: return []
        case .dialler(.membership) where keys.dialsClear: return labelling + beginBare(isDialler: true)
        case .dialler(let channel): return beginFramed(.dialler(opening: [channel.rawValue]))
        case .knocker:
            stream = .knocked([])
            return [.write(label.header + Knock.bytes(sealedBy: foreign))]
        case .foreignDialler:
            stream = .encrypted(EncryptedStream(isDialler: true, shared: foreign))
            return labelling + [.established(.membership, .encrypted(foreign))]
        }
    }

    /// Handles bytes from the peer.
    mutating func receive(_ bytes: UnsafeRawBufferPointer) -> [Output] {
        if bytes.isEmpty { return [] }
        switch stream {
        case .over: return []
        case .undecided(let begun): return accept(begun + bytes)
        case .knocked(let begun): return takeAnswerToKnock(begun + bytes)
        case .encrypted(var encrypted):
            stream = .over
            let outputs = encrypted.receive(bytes)
            if role == .knocker, case .message(let answer) = outputs.first {
                return answer.first == Knock.ackType ? [.redial] : fail(.closed)
            }
            stream = .encrypted(encrypted)
            return outputs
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
        case .undecided, .knocked: return fail(.closed)
        case .encrypted(var encrypted):
            defer { stream = .encrypted(encrypted) }
            return encrypted.receiveEnd(isReset: isReset)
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
        guard bytes[0] <= BareStream.errorType || bytes[0] == ClusterLabel.type else {
            return beginFramed(.acceptor) + receive(bytes)
        }
        let rest = ClusterLabel.skip(in: bytes[...])
        switch Knock.end(in: rest) {
        case .needsMore:
            stream = .undecided(bytes)
            return []
        case .complete(let count):
            return [.write([Knock.welcome])] + beginFramed(.acceptor) + receive(rest.dropFirst(count))
        case .invalid: return acceptMemberlist(rest, labelled: label.read(bytes[...]))
        }
    }

    private mutating func acceptMemberlist(_ bytes: ArraySlice<UInt8>, labelled: ClusterLabel.Reading) -> [Output] {
        let isEncrypted = bytes.first == EncryptedStream.type
        if isEncrypted, keys.subkeys.isEmpty {
            return fail(.otherKey, refusal: .sealed, reply: BareStream.error(BareStream.encryptionNotConfigured))
        }
        if !isEncrypted, !keys.acceptsClear {
            return fail(.otherKey, refusal: .clearText, reply: BareStream.error(BareStream.remoteNotEncrypted))
        }
        if case .other(let cluster) = labelled {
            return fail(.closed, refusal: .otherCluster(cluster), reply: Self.wire.refusal(by: label.cluster))
        }
        guard isEncrypted else { return beginBare(isDialler: false) + receive(bytes) }
        guard foreign.canSeal else { return fail(.otherVersion, refusal: .otherVersion) }
        stream = .encrypted(EncryptedStream(isDialler: false, shared: foreign))
        return receive(bytes)
    }

    private mutating func takeAnswerToKnock(_ bytes: [UInt8]) -> [Output] {
        switch Knock.answer(bytes) {
        case .needsMore:
            stream = .knocked(bytes)
            return []
        case .welcome: return beginFramed(.dialler(opening: [Channel.membership.rawValue])) + receive(bytes.dropFirst())
        case .encrypted:
            stream = .encrypted(EncryptedStream(isDialler: true, shared: foreign))
            return receive(bytes)
        case .failed(let error): return fail(error)
        }
    }

    private mutating func fail(_ error: ExchangeError, refusal: Refusal? = nil, reply: [UInt8] = []) -> [Output] {
        stream = .over
        return [.failed(error, refusal: refusal, reply: reply)]
    }

    private mutating func beginBare(isDialler: Bool) -> [Output] {
        stream = .bare(BareStream(isDialler: isDialler, shared: foreign, end: membershipStreamEnd))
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
