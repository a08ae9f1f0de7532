internal import Transport

/// The exchanges of one channel, with the state of each and the deadline for its peer.
///
/// A finished exchange stays until the driver reports its end, so that its last messages have a deadline too.
struct Conversations<Talk: Sendable>: Sendable {
    private struct Entry: Sendable {
        /// `nil` after the last step, while only the end is awaited.
        var talk: Talk?
        let peer: PeerAddress
        var deadline: EngineInstant?
        /// Messages of the last step that the peer has not taken yet, and whether this node's store is asked after
        /// them.
        var unsentCount = 0
        var asksStore = false
        /// Whether this deadline was extended.
        var wasGranted = false
    }

    /// If a deadline passed longer ago than this, the process was paused when it passed.
    private static var standstill: Duration { .seconds(1) }
    /// Extension of a deadline after such a pause.
    private static var grace: Duration { .milliseconds(500) }

    /// Most exchanges at once, in both directions together. A transport's own limit is lower.
    static var limit: Int { 1_024 }

    private let channel: Channel
    /// Time for a peer to send its next message, or to take one of this node's.
    private let patience: Duration
    private var entries: [ExchangeID: Entry] = [:]
    private var dialCount: UInt64 = 0

    init(on channel: Channel, patience: Duration) { (self.channel, self.patience) = (channel, patience) }

    var count: Int { entries.count }
    var isFull: Bool { entries.count >= Self.limit }
    /// Read after every input. It uses a closure because a key path in a generic type costs more than the rest of an
    /// input.
    var nextDeadline: EngineInstant? { entries.isEmpty ? nil : entries.values.lazy.compactMap { $0.deadline }.min() }

    /// Adds an exchange that this node dials. The transport has a deadline of its own for the dial.
    mutating func dial(_ peer: PeerAddress, _ talk: Talk) -> NodeCore.Effect {
        dialCount += 1
        let id = ExchangeID.dialled(dialCount, on: channel)
        entries[id] = Entry(talk: talk, peer: peer, deadline: nil)
        return .dial(id, peer)
    }

    /// Adds an exchange that a peer has opened, and awaits its first message. Abandons it if there is no room.
    mutating func accept(_ id: ExchangeID, from peer: PeerAddress, _ talk: Talk, at now: EngineInstant)
        -> NodeCore.Effect
    {
        guard !isFull else { return .abandon(id) }
        entries[id] = Entry(talk: talk, peer: peer, deadline: now + patience)
        return .exchange(id, ExchangeStep(next: .receive))
    }

    /// `nil` for an unknown or finished exchange.
    subscript(id: ExchangeID) -> (peer: PeerAddress, talk: Talk)? {
        guard let entry = entries[id], let talk = entry.talk else { return nil }
        return (entry.peer, talk)
    }

    /// Changes the state without a next step. It is this node's turn, so the peer has no deadline.
    mutating func put(_ talk: Talk, _ id: ExchangeID) {
        entries[id]?.talk = talk
        entries[id]?.deadline = nil
    }

    /// Ends the exchange after these messages.
    mutating func close(_ id: ExchangeID, sending messages: [[UInt8]] = [], at now: EngineInstant) -> NodeCore.Effect {
        follow(ExchangeStep(messages: messages, next: .close), id, nil, at: now)
    }

    /// Changes the state, and returns the effect for the next step. `talk` is `nil` if the exchange is over after it.
    ///
    /// The peer gets a deadline to take the first message, or to send its next one. This node's store has none.
    mutating func follow(_ step: ExchangeStep, _ id: ExchangeID, _ talk: Talk?, at now: EngineInstant)
        -> NodeCore.Effect
    {
        if let index = entries.index(forKey: id) {
            let asksStore = if case .ask = step.next { true } else { false }
            entries.values[index].talk = talk
            entries.values[index].unsentCount = step.messages.count
            entries.values[index].asksStore = asksStore
            entries.values[index].wasGranted = false
            entries.values[index].deadline = asksStore && step.messages.isEmpty ? nil : now + patience
        }
        return .exchange(id, step)
    }

    /// Notes that the peer took a message. The peer's deadline moves on, or ends if it is now the store's turn.
    mutating func sent(_ id: ExchangeID, at now: EngineInstant) {
        guard let index = entries.index(forKey: id), entries.values[index].unsentCount > 0 else { return }
        entries.values[index].unsentCount -= 1
        let isStoresTurn = entries.values[index].unsentCount == 0 && entries.values[index].asksStore
        entries.values[index].deadline = isStoresTurn ? nil : now + patience
    }

    mutating func remove(_ id: ExchangeID) { entries[id] = nil }

    /// The exchanges whose peers have missed their deadlines. If a deadline passed long ago, this node was paused
    /// itself, and has not yet read the messages of that time. Such an exchange gets some more time, once.
    mutating func takeDue(at now: EngineInstant) -> [ExchangeID] {
        let due = entries.filter { entry in entry.value.deadline.map { $0 <= now } ?? false }.keys.sorted()
        return due.filter { id in
            guard let entry = entries[id], let deadline = entry.deadline, now - deadline >= Self.standstill,
                !entry.wasGranted
            else { return true }
            entries[id]?.deadline = now + Self.grace
            entries[id]?.wasGranted = true
            return false
        }
    }
}
