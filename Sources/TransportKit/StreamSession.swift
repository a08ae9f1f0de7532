public import Keys
public import Transport

/// One side of a byte stream: the handshake, then messages. Works without I/O: it takes bytes and returns outputs.
///
///     clear    dialler   clear mark, oldest version u8, newest version u8, cluster, opening
///              acceptor  clear mark, chosen version u8
///     sealed   dialler   sealed mark, oldest version u8, newest version u8, cluster, random 32 bytes
///              acceptor  sealed mark, chosen version u8, random 32 bytes, header 24 bytes, frame of one byte 01
///              dialler   header 24 bytes, frame of the opening
///     both     then frames both ways, as in `StreamWriter`
///     refusal  refusal mark, reason u8: 1 other key, 2 other version, 3 too many, 4 other cluster; after 4 the cluster
///     cluster  length u8, name: that of the sender
///
/// The cluster's name is sent in clear, so that nodes of two clusters can tell each other their names even when their
/// keys differ.
///
/// Empty messages violate the protocol and end the stream.
///
/// Each direction of a sealed stream is a secretstream with its own key. The key is BLAKE2b, keyed with the plugin's
/// subkey, over both hellos and the direction, so that versions and random bytes cannot be changed on the way. The
/// first frame of each side proves that the side has the key. The acceptor's frame comes first, so that the dialler
/// knows after one round trip. The acceptor seals with its first key. The dialler tries each of its keys on that frame,
/// and goes on with the key that opens it.
///
/// Plugins refuse each other like this: an acceptor that does not understand the first bytes reads the bytes that have
/// arrived and closes the connection without an answer. A dialler reports `otherTransport` when the first bytes are not
/// of its own protocol, and when the connection ends before any byte.
public struct StreamSession: Sendable {
    /// The side of this session.
    public enum Role: Hashable, Sendable {
        /// The side that connected. `opening` says what it wants.
        case dialler(opening: [UInt8])
        case acceptor
    }

    /// Actions and events for the owner.
    public enum Output: Sendable {
        case write([UInt8])
        /// The handshake has succeeded. The dialler has sent `opening`, and messages can be sent through the writer.
        case established(opening: [UInt8], StreamWriter)
        case message([UInt8])
        /// The peer has closed after its last message: none is missing.
        case ended
        /// The session has ended with an error. `reply` holds the last bytes to send, `refusal` is reported to the
        /// operator.
        case failed(ExchangeError, refusal: Refusal?, reply: [UInt8])
    }

    private static let randomBytes = 32

    private enum State: Sendable {
        case awaitingHello
        case awaitingClearAnswer(opening: [UInt8])
        case awaitingSealedAnswer(hello: [UInt8], opening: [UInt8])
        /// Both states have one element for each key that the peer may use, and at least one.
        case awaitingHeader([Sealing])
        case awaitingProof([(stream: SecretStream, sealing: Sealing)])
        case clearFrames
        case sealedFrames(SecretStream)
        case over
    }

    /// The keys of both directions, from the view of this side.
    private struct Sealing: Sendable {
        var receiving: Subkey
        var sending: SecretStream
        /// The opening to send; `nil` at the acceptor.
        var opening: [UInt8]?
    }

    private let role: Role
    private let wire: StreamProtocol
    private let cluster: ClusterName
    private let keys: StreamKeys
    private var state = State.over
    private var buffer: [UInt8] = []
    private var position = 0
    private var hasHeard = false

    /// `key` is the plugin's subkey for `cluster`; `nil` means in clear.
    public init(role: Role, protocol wire: StreamProtocol, cluster: ClusterName, key: Subkey?) {
        self.init(role: role, protocol: wire, cluster: cluster, keys: StreamKeys(key))
    }

    /// A session of a node with a keyring.
    public init(role: Role, protocol wire: StreamProtocol, cluster: ClusterName, keys: StreamKeys) {
        if case .dialler(let opening) = role {
            precondition(opening.count == wire.openingBytes, "an opening of \(opening.count) bytes")
        }
        (self.role, self.wire, self.cluster, self.keys) = (role, wire, cluster, keys)
    }

    /// Must be called once, when the connection is established.
    public mutating func start() -> [Output] {
        guard case .dialler(let opening) = role else {
            state = .awaitingHello
            return []
        }
        let sender = [wire.versions.lowerBound, wire.versions.upperBound] + StreamProtocol.bytes(of: cluster)
        guard !keys.dialsClear else {
            state = .awaitingClearAnswer(opening: opening)
            return [.write(wire.clearMark + sender + opening)]
        }
        let hello = wire.sealedMark + sender + SecretStream.random(Self.randomBytes)
        state = .awaitingSealedAnswer(hello: hello, opening: opening)
        return [.write(hello)]
    }

    /// Handles bytes from the peer.
    public mutating func receive(_ bytes: UnsafeRawBufferPointer) -> [Output] {
        if bytes.isEmpty { return [] }
        hasHeard = true
        if position == buffer.count {
            buffer.removeAll(keepingCapacity: buffer.count <= 128 * 1024)
            position = 0
        } else if position > 64 * 1024 {
            buffer.removeFirst(position)
            position = 0
        }
        buffer.append(contentsOf: bytes)
        var outputs: [Output] = []
        while let step = step() {
            outputs += step
            if case .over = state { break }
        }
        return outputs
    }

    /// Handles bytes from the peer.
    public mutating func receive(_ bytes: [UInt8]) -> [Output] { bytes.withUnsafeBytes { receive($0) } }

    /// Handles the end of the peer's bytes. `isReset`: the connection was reset instead of closed. A reset does not
    /// show which protocol the peer speaks, because a node that is just stopping causes one too.
    public mutating func receiveEnd(isReset: Bool = false) -> [Output] {
        switch state {
        case .over: []
        case .awaitingClearAnswer, .awaitingSealedAnswer: fail(hasHeard || isReset ? .closed : .otherTransport)
        default: fail(.closed)
        }
    }

    /// Whether no byte has arrived yet.
    public var hasHeardNothing: Bool { !hasHeard }

    /// Handles the next part of the buffer; `nil` when more bytes are needed.
    private mutating func step() -> [Output]? {
        switch state {
        case .over: return nil
        case .awaitingHello: return takeHello()
        case .awaitingClearAnswer(let opening): return takeClearAnswer(opening)
        case .awaitingSealedAnswer(let hello, let opening): return takeSealedAnswer(hello, opening)
        case .awaitingHeader(let sealings): return takeHeader(sealings)
        case .awaitingProof(let candidates): return takeProof(candidates)
        case .clearFrames: return takeClearFrame()
        case .sealedFrames(let stream): return takeSealedFrame(stream)
        }
    }

    private var rest: ArraySlice<UInt8> { buffer[position...] }

    private mutating func take(_ count: Int) -> [UInt8]? {
        guard buffer.count - position >= count else { return nil }
        defer { position += count }
        return Array(buffer[position..<(position + count)])
    }

    private enum Start { case mark, beginning, other }

    /// Whether the unread bytes begin with `mark`, or still could when more arrive.
    private func start(with mark: [UInt8]) -> Start {
        guard rest.starts(with: mark.prefix(rest.count)) else { return .other }
        return rest.count >= mark.count ? .mark : .beginning
    }

    private mutating func fail(_ error: ExchangeError, refusal: Refusal? = nil, reply: [UInt8] = []) -> [Output] {
        state = .over
        return [.failed(error, refusal: refusal, reply: reply)]
    }
}

// MARK: The acceptor's side of the handshake

extension StreamSession {
    private mutating func takeHello() -> [Output]? {
        if rest.isEmpty { return nil }
        switch (start(with: wire.clearMark), start(with: wire.sealedMark)) {
        case (.mark, _):
            guard keys.acceptsClear else { return fail(.otherKey, refusal: .clearText, reply: wire.refusal(.otherKey)) }
            return takeClearHello()
        case (_, .mark):
            guard let key = keys.subkeys.first else {
                return fail(.otherKey, refusal: .sealed, reply: wire.refusal(.otherKey))
            }
            return takeSealedHello(key)
        case (.beginning, _), (_, .beginning): return nil
        case (.other, .other): return fail(.otherTransport, refusal: .otherTransport)
        }
    }

    private mutating func takeClearHello() -> [Output]? {
        guard let hello = takeHello(mark: wire.clearMark, bytes: wire.openingBytes) else { return nil }
        guard let version = hello.version, wire.isKnownOpening(hello.rest) else { return refuseVersion() }
        guard hello.cluster == cluster else { return refuse(hello.cluster) }
        state = .clearFrames
        return [.write(wire.clearMark + [version]), .established(opening: hello.rest, .clear)]
    }

    private mutating func takeSealedHello(_ key: Subkey) -> [Output]? {
        guard let hello = takeHello(mark: wire.sealedMark, bytes: Self.randomBytes) else { return nil }
        guard let version = hello.version else { return refuseVersion() }
        guard hello.cluster == cluster else { return refuse(hello.cluster) }
        let answer = wire.sealedMark + [version] + SecretStream.random(Self.randomBytes)
        let sealing = sealing(key, hello: hello.bytes, answer: answer)
        state = .awaitingHeader([sealing])
        return [.write(answer + sealing.sending.header + StreamWriter.sealed(sealing.sending).frame([1]))]
    }

    private struct Hello {
        /// The whole hello with its mark.
        var bytes: [UInt8]
        /// The newest version that both sides support.
        var version: UInt8?
        /// `nil` when the name is invalid.
        var cluster: ClusterName?
        /// The bytes after the name.
        var rest: [UInt8]
    }

    /// `restBytes` is the number of bytes after the cluster's name.
    private mutating func takeHello(mark: [UInt8], bytes restBytes: Int) -> Hello? {
        var reader = ByteReader(rest.dropFirst(mark.count))
        guard let oldest = try? reader.integer(UInt8.self), let newest = try? reader.integer(UInt8.self),
            let length = try? reader.integer(UInt8.self), let name = try? reader.slice(Int(length)),
            let end = try? reader.slice(restBytes)
        else { return nil }
        defer { position = reader.position }
        return Hello(
            bytes: Array(buffer[position..<reader.position]), version: commonVersion(oldest, newest),
            cluster: ClusterName(name), rest: Array(end))
    }

    private func commonVersion(_ oldest: UInt8, _ newest: UInt8) -> UInt8? {
        guard oldest <= newest, oldest <= wire.versions.upperBound, newest >= wire.versions.lowerBound else {
            return nil
        }
        return min(newest, wire.versions.upperBound)
    }

    private mutating func refuse(_ other: ClusterName?) -> [Output] {
        fail(.closed, refusal: .otherCluster(other), reply: wire.refusal(by: cluster))
    }

    private mutating func refuseVersion() -> [Output] {
        fail(.otherVersion, refusal: .otherVersion, reply: wire.refusal(.otherVersion))
    }
}

// MARK: The dialler's side of the handshake

extension StreamSession {
    private mutating func takeClearAnswer(_ opening: [UInt8]) -> [Output]? {
        guard let answer = takeAnswer(mark: wire.clearMark, bytes: 1) else { return nil }
        switch answer {
        case .failure(let failure): return fail(failure)
        case .success(let version):
            guard wire.versions.contains(version[0]) else { return fail(.otherVersion) }
            state = .clearFrames
            return [.established(opening: opening, .clear)]
        }
    }

    private mutating func takeSealedAnswer(_ hello: [UInt8], _ opening: [UInt8]) -> [Output]? {
        guard let answer = takeAnswer(mark: wire.sealedMark, bytes: 1 + Self.randomBytes) else { return nil }
        switch answer {
        case .failure(let failure): return fail(failure)
        case .success(let rest):
            guard wire.versions.contains(rest[0]) else { return fail(.otherVersion) }
            let sealings = keys.subkeys.map { key in
                var sealing = sealing(key, hello: hello, answer: wire.sealedMark + rest)
                sealing.opening = opening
                return sealing
            }
            state = .awaitingHeader(sealings)
            return []
        }
    }

    /// The bytes after the mark of an answer, or the error that the answer means.
    private mutating func takeAnswer(mark: [UInt8], bytes: Int) -> Result<[UInt8], ExchangeError>? {
        if rest.isEmpty { return nil }
        switch (start(with: mark), start(with: wire.refusalMark)) {
        case (.mark, _): return take(mark.count + bytes).map { .success(Array($0[mark.count...])) }
        case (_, .mark): return wire.error(ofRefusal: rest).map { .failure($0) }
        case (.beginning, _), (_, .beginning): return nil
        case (.other, .other): return .failure(.otherTransport)
        }
    }
}

// MARK: Keys and proofs

extension StreamSession {
    private func sealing(_ key: Subkey, hello: [UInt8], answer: [UInt8]) -> Sealing {
        let toAcceptor = key.derived(from: hello + answer + [1])
        let toDialler = key.derived(from: hello + answer + [2])
        return role == .acceptor
            ? Sealing(receiving: toAcceptor, sending: SecretStream(sendingWith: toDialler))
            : Sealing(receiving: toDialler, sending: SecretStream(sendingWith: toAcceptor))
    }

    private mutating func takeHeader(_ sealings: [Sealing]) -> [Output]? {
        guard let header = take(SecretStream.headerBytes) else { return nil }
        let candidates = sealings.compactMap { sealing in
            SecretStream(receivingWith: sealing.receiving, header: header).map { (stream: $0, sealing: sealing) }
        }
        guard !candidates.isEmpty else { return fail(.closed) }
        state = .awaitingProof(candidates)
        return []
    }

    private mutating func takeProof(_ candidates: [(stream: SecretStream, sealing: Sealing)]) -> [Output]? {
        let proofBytes = role == .acceptor ? wire.openingBytes : 1
        let frameBytes = SecretStream.overheadBytes + proofBytes
        guard let frame = take(4 + frameBytes) else { return nil }
        var reader = ByteReader(frame)
        let length = try? reader.integer(UInt32.self)
        let proofs = candidates.map { length == UInt32(frameBytes) ? $0.stream.pull(frame[4...])?.message : nil }
        let chosen = proofs.firstIndex { $0 != nil } ?? 0
        let (proof, (stream, sealing)) = (proofs[chosen], candidates[chosen])
        let writer = StreamWriter.sealed(sealing.sending)
        guard let opening = sealing.opening else {
            guard let proof, proof.count == proofBytes else { return fail(.otherKey, refusal: .otherKey) }
            guard wire.isKnownOpening(proof) else { return fail(.otherVersion, refusal: .otherVersion) }
            state = .sealedFrames(stream)
            return [.established(opening: proof, writer)]
        }
        // The dialler sends its own proof in any case, so that an acceptor with another key learns of the difference
        // too.
        let own = sealing.sending.header + writer.frame(opening)
        guard proof == [1] else { return fail(.otherKey, reply: own) }
        state = .sealedFrames(stream)
        return [.write(own), .established(opening: opening, writer)]
    }
}

// MARK: Messages

extension StreamSession {
    private func frameLength() -> UInt32? {
        var reader = ByteReader(rest)
        return try? reader.integer(UInt32.self)
    }

    private mutating func takeClearFrame() -> [Output]? {
        guard let length = frameLength() else { return nil }
        if length == StreamWriter.endMark {
            state = .over
            return [.ended]
        }
        guard length <= wire.maxMessageBytes else { return fail(.tooLarge) }
        guard length > 0 else { return fail(.closed) }
        let end = position + 4 + Int(length)
        guard buffer.count >= end else { return nil }
        defer { position = end }
        return [.message(Array(buffer[(position + 4)..<end]))]
    }

    private mutating func takeSealedFrame(_ stream: SecretStream) -> [Output]? {
        guard let length = frameLength() else { return nil }
        guard length <= wire.maxMessageBytes + SecretStream.overheadBytes else { return fail(.tooLarge) }
        let end = position + 4 + Int(length)
        guard buffer.count >= end else { return nil }
        guard let (message, isLast) = stream.pull(buffer[(position + 4)..<end]) else { return fail(.closed) }
        position = end
        if isLast {
            state = .over
            return [.ended]
        }
        return message.isEmpty ? fail(.closed) : [.message(message)]
    }
}
