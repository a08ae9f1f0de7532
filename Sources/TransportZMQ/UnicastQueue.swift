internal import ACSZMQWire
import DequeModule
import Transport
import TransportKit

/// Counts of the unicasts of all links, per channel: waiting and sent. Confined to the owner thread.
final class UnicastTally {
    private(set) var waiting = PerChannel(repeating: TransportStats.Traffic())
    private(set) var sent = PerChannel(repeating: TransportStats.Traffic())

    func noteAppended(_ message: [UInt8], to channel: Channel) {
        waiting[channel].add(bytes: message.count)
    }

    /// `isSent`: whether the message was sent, or dropped.
    func noteTaken(_ message: [UInt8], from channel: Channel, isSent: Bool) {
        waiting[channel].messages -= 1
        waiting[channel].bytes -= message.count
        if isSent { sent[channel].add(bytes: message.count) }
    }
}

/// Unicasts, or relays, of one channel that wait for a connection. The queue is bounded by bytes and drops the oldest first.
/// Messages that wait together go out together, in frames of a bounded size; a single one has a frame of its own.
struct UnicastQueue {
    /// Maximum size of all waiting messages, in bytes, with `messageCost` added for each.
    static let maxBytes = 1024 * 1024
    /// Maximum size of a frame with several messages. A message that does not fit beside others goes alone.
    static let maxFrameBytes = 64 * 1024
    /// Bytes that each message counts besides its own, so that empty messages are bounded too.
    static let messageCost = 32

    let channel: Channel
    private let areRelays: Bool
    private let tally: UnicastTally
    private var messages = Deque<[UInt8]>()
    private var bytes = 0

    init(_ channel: Channel, areRelays: Bool = false, tally: UnicastTally = UnicastTally()) {
        self.areRelays = areRelays
        self.channel = channel
        self.tally = tally
    }

    var isEmpty: Bool { messages.isEmpty }
    var count: Int { messages.count }

    /// Returns how many older messages were dropped.
    mutating func append(_ message: [UInt8]) -> Int {
        messages.append(message)
        tally.noteAppended(message, to: channel)
        bytes += message.count + Self.messageCost
        var lost = 0
        while bytes > Self.maxBytes, popFirst(isSent: false) != nil { lost += 1 }
        return lost
    }

    /// Drops all messages, since the connection is gone.
    mutating func removeAll() { while popFirst(isSent: false) != nil {} }

    /// Takes the oldest messages, as many as fit into one frame. Returns the frame, the number of its
    /// messages, and its cost in `LinkWindow`.
    mutating func nextFrame() -> (bytes: [UInt8], count: Int, cost: Int)? {
        guard let first = popFirst(isSent: true) else { return nil }
        var size = LinkMessage.unicastHeaderBytes + LinkMessage.packedOverheadBytes + first.count
        var packed = [first]
        while let next = messages.first {
            let grown = size + LinkMessage.packedOverheadBytes + next.count
            guard grown <= Self.maxFrameBytes, let next = popFirst(isSent: true) else { break }
            packed.append(next)
            size = grown
        }
        let frame =
            packed.count == 1 && !areRelays
            ? LinkMessage.unicast(channel, message: first).encoded()
            : LinkMessage.packed(packed, channel, areRelays: areRelays)
        return (frame, packed.count, frame.count - LinkMessage.unicastHeaderBytes + LinkMessage.frameCost)
    }

    private mutating func popFirst(isSent: Bool) -> [UInt8]? {
        guard let message = messages.popFirst() else { return nil }
        tally.noteTaken(message, from: channel, isSent: isSent)
        bytes -= message.count + Self.messageCost
        return message
    }
}
