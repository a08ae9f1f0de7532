import Transport

/// Counts the alive messages that a node broadcasts, and decides which of them get packets of their own.
///
/// The first few of an interval do. After an interval with more, none does: a storm would otherwise cost each node the
/// packets of these few in every interval, although they are a small part of its news.
struct NewsRate: Sendable {
    private let maxPromptCount: Int
    private let interval: Duration
    private var intervalEnd = EngineInstant.zero
    private var count = 0
    private var wasBusy = false

    init(_ configuration: GossipConfiguration) {
        (maxPromptCount, interval) = (configuration.maxPromptNews, configuration.gossipInterval)
    }

    /// Begins an interval if the last one is over.
    mutating func enter(_ now: EngineInstant) {
        guard now >= intervalEnd else { return }
        wasBusy = count > maxPromptCount && now < intervalEnd + interval
        (intervalEnd, count) = (now + interval, 0)
    }

    /// Counts a message. Returns whether it goes out at once.
    mutating func takePrompt() -> Bool {
        count += 1
        return count <= maxPromptCount && !wasBusy
    }
}
