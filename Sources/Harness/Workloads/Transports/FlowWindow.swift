internal import class Foundation.NSLock

/// Counts the messages on their way between one sender and its receivers, and tells the sender when it may send more.
///
/// `@unchecked Sendable`: the state is touched under `lock` only.
final class FlowWindow: @unchecked Sendable {
    /// After this time without an arrival, `probe` lets one more message go.
    static let probeSilence: Duration = .milliseconds(25)

    /// After this time without an arrival, the messages on their way count as lost.
    let patience: Duration

    private let size: Int
    private let lock = NSLock()
    private var counts: [Int]
    private var handed = 0
    private var forgiven = 0
    private var lastProgress = ContinuousClock.now
    private var sender: CheckedContinuation<Int, Never>?

    /// `size`: maximum number of messages on their way.
    init(size: Int, receivers: Int, patience: Duration) {
        self.patience = patience
        self.size = size
        counts = [Int](repeating: 0, count: receivers)
    }

    /// A receiver has received `count` messages in total. `lost`: how many of the messages up to its newest one it
    /// lacks. Give that only for a single receiver whose messages arrive in order.
    func note(receiver: Int, count: Int, lost: Int?) {
        update {
            counts[receiver] = count
            if let lost { forgiven = lost }
            lastProgress = .now
        }
    }

    /// Waits until a quarter of the window is free. Returns how many messages may be sent now.
    func room() async -> Int {
        await withCheckedContinuation { continuation in update { sender = continuation } }
    }

    func noteHanded(_ count: Int) { lock.withLock { handed += count } }

    /// Must be called regularly: lets the sender continue after messages were lost.
    func forgiveLosses() {
        update { if sender != nil, .now - lastProgress > patience { forgiven += onTheWay } }
    }

    /// Lets a stalled sender send one message, whose arrival shows that the earlier ones are lost. TCP's tail loss probe
    /// does the same (RFC 8985). Probes at most double the messages on their way.
    func probe() {
        let ready: CheckedContinuation<Int, Never>? = lock.withLock {
            let isStalled: Bool = ContinuousClock.now - lastProgress > Self.probeSilence
            guard isStalled, onTheWay < 2 * size else { return nil }
            return sender.take()
        }
        ready?.resume(returning: 1)
    }

    /// Whether every message has arrived at every receiver.
    var isComplete: Bool { lock.withLock { counts.allSatisfy { $0 >= handed } } }

    /// Time since the last arrival.
    var silence: Duration { lock.withLock { .now - lastProgress } }

    /// The caller holds the lock.
    private var onTheWay: Int { max(0, handed - forgiven - (counts.min() ?? 0)) }

    /// Makes a change under the lock, and then wakes the sender if it has room.
    private func update(_ change: () -> Void) {
        let (ready, room) = lock.withLock {
            change()
            let room = sender == nil ? 0 : size - onTheWay
            return (room >= max(1, size / 4) ? sender.take() : nil, room)
        }
        ready?.resume(returning: room)
    }
}
