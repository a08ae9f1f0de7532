internal import class Foundation.NSLock
internal import Keys
import Transport
import TransportKit

/// Runs an `ExchangeSession` on a `StreamConnection`, and keeps what the dialler needs to know after a failure.
///
/// `@unchecked Sendable`: `lock` guards `isAgent` and `isHeard`. Only the thread of the exchanges uses `session`.
final class ExchangeConnection: ConnectionSession, @unchecked Sendable {
    private let keyring: Keyring
    private let events: EventSink
    private let lock: NSLock = NSLock()
    private var session: ExchangeSession
    private var isAgent: Bool = false
    private var isHeard: Bool = false

    /// `keyring`: the one that the keys of `session` come from.
    init(_ session: ExchangeSession, keyring: Keyring, events: EventSink) {
        (self.session, self.keyring, self.events) = (session, keyring, events)
    }

    /// Whether an agent has answered the knock, which ends this connection.
    var hasFoundAgent: Bool { lock.withLock { isAgent } }

    /// Whether any byte has come from the peer.
    var hasHeard: Bool { lock.withLock { isHeard } }

    /// The dialler judges resets itself.
    var hasHeardNothing: Bool { false }

    var lookDelay: Duration? { session.lookDelay }

    /// Whether the connection may rest on a key that `ring` lacks. memberlist's encryption uses the current ring for
    /// each message.
    func needsKeys(beyond ring: Keyring) -> Bool {
        !session.isEncryptedStream && !keyring.entries.allSatisfy(ring.entries.contains)
    }

    func handle(_ input: SessionInput) -> [SessionOutput] {
        if case .bytes = input { lock.withLock { isHeard = true } }
        let outputs: [ExchangeSession.Output] =
            switch input {
            case .start: session.start()
            case .bytes(let bytes): bytes.withUnsafeBytes { session.receive($0) }
            case .end(let isReset): session.receiveEnd(isReset: isReset)
            case .look: session.look()
            }
        return outputs.compactMap { output in
            switch output {
            case .write(let bytes): return .write(bytes)
            case .established(let channel, let writer): return .established(opening: [channel.rawValue], writer)
            case .message(let message): return .message(message)
            case .ended: return .ended(isWhole: !session.isMemberlistStream)
            case .failed(let error, let refusal, let reply): return .failed(error, refusal: refusal, reply: reply)
            case .replayed:
                events.dropped(.replayed)
                return nil
            case .redial:
                lock.withLock { isAgent = true }
                return .failed(.closed, refusal: nil, reply: [])
            }
        }
    }
}
