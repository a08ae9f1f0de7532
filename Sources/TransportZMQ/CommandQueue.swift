import DequeModule
internal import class Foundation.NSLock
import Transport

/// Messages of one channel that other tasks want to send, until the owner thread takes them. The queue is bounded by
/// bytes and drops the oldest message first. A newer broadcast replaces a waiting one with the same key.
///
/// `@unchecked Sendable`: all state is touched under `lock` only.
final class CommandQueue: @unchecked Sendable {
    enum Command: Sendable {
        case send([UInt8], PeerAddress)
        case broadcast([UInt8], BroadcastOptions)
    }

    /// In order; `nil` where a broadcast was replaced.
    typealias Commands = Deque<Command?>

    /// The result of one `take`.
    struct Batch: Sendable {
        var commands: Commands
        /// Whether more commands wait.
        var hasMore: Bool
        /// Number of messages dropped since the last `take`.
        var lost: Int
    }

    /// Bytes that each command counts besides its message.
    fileprivate static let commandCost = 64

    private let lock = NSLock()
    private let maxBytes: Int
    private var commands = Commands()
    /// Position of the first of `commands`. Positions keep counting when commands leave the queue.
    private var firstPlace = 0
    /// Positions of the waiting broadcasts, by key.
    private var places: [String: Int] = [:]
    private var waitingTraffic = TransportStats.Traffic()
    private var isFinished = false
    /// A command was added since `take`, and its caller was told to wake the owner thread.
    private var isAnnounced = false
    private var lost = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// Returns whether the caller must wake the owner thread. Dropped messages are counted: the oldest
    /// ones, or after `finish` this one.
    func append(_ command: Command) -> Bool {
        lock.withLock {
            if isFinished {
                lost += 1
                return false
            }
            compact()
            if let key = command.key {
                if let place = places.updateValue(firstPlace + commands.count, forKey: key) { replace(place) }
            }
            commands.append(command)
            waitingTraffic.add(bytes: command.cost)
            while waitingTraffic.bytes > maxBytes, !commands.isEmpty {
                if popFirst() != nil { lost += 1 }
            }
            defer { isAnnounced = true }
            return !isAnnounced
        }
    }

    /// What waits now, with 64 bytes added for each message.
    var waiting: TransportStats.Traffic { lock.withLock { waitingTraffic } }

    /// Takes the oldest commands until they reach `limit` bytes, with 64 added for each.
    func take(limit: Int) -> Batch {
        lock.withLock {
            isAnnounced = false
            defer { lost = 0 }
            if waitingTraffic.bytes <= limit { return Batch(commands: takeAll(), hasMore: false, lost: lost) }
            let goal = waitingTraffic.bytes - limit
            var taken = Commands()
            while waitingTraffic.bytes > goal, !commands.isEmpty {
                if let command = popFirst() { taken.append(command) }
            }
            return Batch(commands: taken, hasMore: waitingTraffic.messages > 0, lost: lost)
        }
    }

    /// Drops all commands, now and from now on. Returns the number of dropped messages that `take` has not reported.
    @discardableResult
    func finish() -> Int {
        lock.withLock {
            isFinished = true
            lost += waitingTraffic.messages
            _ = takeAll()
            defer { lost = 0 }
            return lost
        }
    }

    /// Returns `nil` where the first command was replaced. The caller holds the lock.
    private func popFirst() -> Command? {
        defer { firstPlace += 1 }
        guard let command = commands.removeFirst() else { return nil }
        uncount(command)
        if let key = command.key, places[key] == firstPlace { places[key] = nil }
        return command
    }

    /// Removes a broadcast after a newer one has taken its key. The caller holds the lock.
    private func replace(_ place: Int) {
        guard let command = commands[place - firstPlace] else { return }
        commands[place - firstPlace] = nil
        uncount(command)
    }

    private func uncount(_ command: Command) {
        waitingTraffic.messages -= 1
        waitingTraffic.bytes -= command.cost
    }

    /// The caller holds the lock.
    private func takeAll() -> Commands {
        defer { (commands, firstPlace, places, waitingTraffic) = (Commands(), 0, [:], .init()) }
        return commands
    }

    /// Removes the gaps of replaced broadcasts once they are the larger part of a long
    /// queue. The caller holds the lock.
    private func compact() {
        guard commands.count > 4_096, commands.count > 2 * waitingTraffic.messages else { return }
        commands.removeAll { $0 == nil }
        firstPlace = 0
        places = [:]
        for (place, command) in commands.enumerated() {
            if let key = command?.key { places[key] = place }
        }
    }
}

extension CommandQueue.Command {
    fileprivate var key: String? {
        if case .broadcast(_, let options) = self { options.replacing } else { nil }
    }

    fileprivate var cost: Int {
        switch self {
        case .send(let message, _): message.count + CommandQueue.commandCost
        case .broadcast(let message, let options):
            message.count + (options.forListeners?.count ?? 0) + CommandQueue.commandCost
        }
    }
}
