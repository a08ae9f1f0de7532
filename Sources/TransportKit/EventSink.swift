internal import class Foundation.NSLock
public import Transport

/// Turns what a plugin notices into `TransportEvent`s. Repeated refusals are reported once per `refusalInterval` for
/// each address and reason, and drops as sums at most once a second.
///
/// `@unchecked Sendable`: `lock` guards all mutable state.
public final class EventSink: @unchecked Sendable {
    /// The most addresses that are remembered. When the table is full, refusals of further addresses are counted but
    /// not reported, so that spoofed senders cannot flood the log.
    public static let maxAddresses = 256
    /// The time after which the same refusal is reported again.
    public static let refusalInterval: Duration = .seconds(600)
    /// The least time between two reports of drops.
    public static let dropInterval: Duration = .seconds(1)

    /// The queue for `Transport.events`.
    public let queue = BatchQueue<TransportEvent>(maxCount: 1_024)

    private let lock = NSLock()
    private var reported = ReportedRefusals()
    /// `drops` holds the counts not reported yet; `allDrops` holds all.
    private var drops: [DropCause: Int] = [:]
    private var allDrops: [DropCause: Int] = [:]
    private var allRefusals: [Refusal: Int] = [:]
    private var lastDropReport: ContinuousClock.Instant?

    /// A sink without events.
    public init() {}

    /// Reports a refusal of `address`, unless the same one was reported lately. With `isAnyPort` the port is an
    /// ephemeral one, and only the host counts.
    public func refused(_ refusal: Refusal, _ address: PeerAddress, isAnyPort: Bool = false) {
        let key = ReportedRefusals.Key(refusal: refusal.reason, address: isAnyPort ? address.with(port: 0) : address)
        let now = ContinuousClock.now
        let isNews = lock.withLock {
            allRefusals[refusal.reason, default: 0] += 1
            return reported.isNews(key, at: now)
        }
        if isNews { queue.append(CollectionOfOne(.refused(refusal, address))) }
    }

    /// Reports that a connection was closed because the process is short of descriptors.
    public func refusedForDescriptors() {
        refused(.outOfDescriptors, PeerAddress(host: .v4(0), port: 0))
    }

    /// Counts drops for the next `report`. Returns `true` when no others were waiting, so that the caller should plan a
    /// report.
    @discardableResult
    public func dropped(_ cause: DropCause, count: Int = 1) -> Bool {
        guard count > 0 else { return false }
        return lock.withLock {
            defer {
                drops[cause, default: 0] += count
                allDrops[cause, default: 0] += count
            }
            return drops.isEmpty
        }
    }

    /// All counts since the start, for `Transport.stats`.
    public var totals: (drops: [DropCause: Int], refusals: [Refusal: Int]) {
        lock.withLock { (allDrops, allRefusals) }
    }

    /// When the counted drops may be reported; `nil` when there are none.
    public var reportDue: ContinuousClock.Instant? {
        lock.withLock {
            if drops.isEmpty { return nil }
            return lastDropReport.map { $0 + Self.dropInterval } ?? .now
        }
    }

    /// Reports the counted drops if they are due; with `isLast` at once.
    public func report(isLast: Bool = false) {
        let events: [TransportEvent] = lock.withLock {
            if drops.isEmpty { return [] }
            let now = ContinuousClock.now
            if !isLast, let last = lastDropReport, now - last < Self.dropInterval { return [] }
            lastDropReport = now
            defer { drops = [:] }
            return DropCause.allCases.compactMap { cause in drops[cause].map { .dropped(cause, count: $0) } }
        }
        if !events.isEmpty { queue.append(events) }
    }
}
