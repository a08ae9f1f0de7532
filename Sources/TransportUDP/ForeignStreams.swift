internal import class Foundation.NSLock
internal import Keys
import Transport

/// The state that all memberlist streams of one transport share: the current keys, the envelopes that were opened, and
/// two budgets per second.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
final class ForeignStreams: @unchecked Sendable {
    /// The bytes of each connection that count for neither budget, so that a flood does not stop short messages.
    static let freeBytes = 32 * 1024
    /// The most output of decompression.
    static let expandedBytesPerSecond = 8 * 1024 * 1024
    /// The most bytes of envelopes from diallers. Only a whole envelope proves that its sender has the key, so this
    /// rate and the time limit of handshakes bound the memory that strangers can fill.
    static let unprovenBytesPerSecond = 4 * 1024 * 1024

    private let lock = NSLock()
    private let now: @Sendable () -> EngineInstant
    private var seal: ForeignSeal
    private var expanded = RateWindow(every: .seconds(1))
    private var unproven = RateWindow(every: .seconds(1))

    /// `now` must never decrease. With the default the budgets are never renewed.
    init(_ seal: ForeignSeal, now: @escaping @Sendable () -> EngineInstant = { .zero }) {
        (self.seal, self.now) = (seal, now)
    }

    /// See `ForeignSeal.isUsable`.
    var canSeal: Bool { lock.withLock { seal.isUsable } }

    /// Replaces the keys, also for open streams.
    func setKeyring(_ ring: Keyring) { lock.withLock { seal.setKeyring(ring) } }

    /// `message` in the format of `EncryptedStream`. Empty unless `canSeal`.
    func envelope(_ message: [UInt8], noncePrefix: [UInt8] = []) -> [UInt8] {
        let header = EncryptedStream.header(messageBytes: message.count)
        return lock.withLock { seal.seal(message, header: header, noncePrefix: noncePrefix) }.map { header + $0 } ?? []
    }

    /// See `ForeignSeal.open`.
    func open(_ envelope: ArraySlice<UInt8>, header: [UInt8]) -> Result<[UInt8], ForeignSeal.Failure> {
        lock.withLock { seal.open(envelope, header: header) }
    }

    /// Whether a connection may buffer `count` bytes of an envelope after `earlierBytes`.
    func admitUnproven(_ count: Int, after earlierBytes: Int) -> Bool {
        let cost = Self.cost(of: count, after: earlierBytes)
        return lock.withLock { unproven.take(cost, of: Self.unprovenBytesPerSecond, at: now()) }
    }

    /// Decompresses a message of a connection whose earlier messages expanded to `earlierBytes`. Throws `tooLarge` when
    /// they exceed the limit of one message together, and `closed` for invalid codes or a spent budget.
    func expand(_ codes: ArraySlice<UInt8>, after earlierBytes: Int = 0) throws(ExchangeError) -> [UInt8] {
        guard let lzw = LZW(codes) else { throw .closed }
        guard earlierBytes + lzw.outputBytes <= ExchangeSession.maxMessageBytes else { throw .tooLarge }
        let cost = Self.cost(of: lzw.outputBytes, after: earlierBytes)
        guard lock.withLock({ expanded.take(cost, of: Self.expandedBytesPerSecond, at: now()) }) else { throw .closed }
        let message = lzw.expanded()
        guard PacketCodec.isMembershipMessage(message[...]) else { throw .closed }
        return message
    }

    private static func cost(of count: Int, after earlierBytes: Int) -> Int {
        min(count, max(0, earlierBytes + count - freeBytes))
    }
}
