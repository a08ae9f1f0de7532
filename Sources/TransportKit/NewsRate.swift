package import Transport

/// Tells whether news of membership come so fast that they should wait and share packets or frames.
///
/// The first few of an interval need not wait. After an interval with more, all should: a storm would otherwise cost
/// each node the packets of these few in every interval, although they are a small part of its news.
package struct NewsRate: Sendable {
    private let maxPromptCount: Int
    private let interval: Duration
    private var newsCount = 0
    private var wasHigh = false

    /// The end of the present interval.
    package private(set) var intervalEnd = EngineInstant.zero

    /// The rate is high above `maxPromptCount` messages in `interval`.
    package init(maxPromptCount: Int, in interval: Duration) {
        (self.maxPromptCount, self.interval) = (maxPromptCount, interval)
    }

    /// Whether this interval, or the one right before it, has had too many messages.
    package var isHigh: Bool { wasHigh || newsCount > maxPromptCount }

    /// Counts one message.
    package mutating func count() { newsCount += 1 }

    /// Begins an interval if the last one is over, and returns whether it has.
    @discardableResult package mutating func enter(_ now: EngineInstant) -> Bool {
        guard now >= intervalEnd else { return false }
        wasHigh = newsCount > maxPromptCount && now < intervalEnd + interval
        (intervalEnd, newsCount) = (now + interval, 0)
        return true
    }
}
