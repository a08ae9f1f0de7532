internal import ACSZMQWire
import DequeModule
import Transport

/// What waits to be sent over one link, except the data of exchanges.
struct LinkOutbox {
    /// An outgoing frame, and the number of unicasts in it.
    struct Frame {
        var bytes: [UInt8]
        var unicastCount = 0
        /// What the frame counts in the window of the link; 0 where it does not count.
        var cost = 0
    }

    /// Maximum number of waiting control frames. A link with more is given up.
    static let maxWaitingControl = 8_192

    private var control = Deque<[UInt8]>()
    /// In the order in which they go out: unicasts and relays of membership, then those of replication.
    private var queues: [UnicastQueue]
    /// The frame that libzmq had no room for.
    private var refused: Frame?

    init(tally: UnicastTally) {
        queues = [Channel.membership, .replication].flatMap { channel in
            [false, true].map { UnicastQueue(channel, areRelays: $0, tally: tally) }
        }
    }

    var isEmpty: Bool { refused == nil && control.isEmpty && queues.allSatisfy(\.isEmpty) }

    /// More control frames wait than the peer can cause if it reads the answers to its requests.
    var isOverwhelmed: Bool { control.count > Self.maxWaitingControl }

    mutating func append(_ message: LinkMessage) { control.append(message.encoded()) }

    /// Returns how many older messages were dropped.
    mutating func append(unicast message: [UInt8], on channel: Channel, isRelay: Bool = false) -> Int {
        queues[(channel == .membership ? 0 : 2) + (isRelay ? 1 : 0)].append(message)
    }

    /// Takes back a frame that libzmq had no room for. It goes out next.
    mutating func putBack(_ frame: Frame) {
        refused = frame
        refused?.cost = 0
    }

    /// Takes the next frame. Unicasts of replication wait for room in the window.
    mutating func nextFrame(in window: LinkWindow) -> Frame? {
        if let frame = refused {
            refused = nil
            return frame
        }
        if let bytes = control.popFirst() { return Frame(bytes: bytes) }
        guard let index = queues.firstIndex(where: { !$0.isEmpty }),
            queues[index].channel == .membership || window.hasRoom(for: UnicastQueue.maxFrameBytes),
            let (bytes, count, cost) = queues[index].nextFrame()
        else { return nil }
        return Frame(bytes: bytes, unicastCount: count, cost: cost)
    }

    /// Drops the unicasts that wait for a lost connection. Returns their number.
    mutating func dropUnicasts() -> Int {
        let count = (refused?.unicastCount ?? 0) + queues.reduce(0) { $0 + $1.count }
        refused = nil
        for index in queues.indices { queues[index].removeAll() }
        return count
    }
}
