/// Answers scrapes: collects the figures of the node's parts, and writes them.
///
/// One scrape runs at a time, and requests that arrive meanwhile get its answer. So scrapes take one thread at most,
/// even with many clients and a slow disk.
actor MetricsCollector {
    private let read: @Sendable () async -> NodeFigures
    private var isReading = false
    private var waiting: [CheckedContinuation<[UInt8], Never>] = []

    init(read: @escaping @Sendable () async -> NodeFigures) { self.read = read }

    /// Requests that wait for the current scrape, for tests.
    var waitingCount: Int { waiting.count }

    /// All metrics in the text format. The figures are read after the previous scrape has ended.
    func scrape() async -> [UInt8] {
        if isReading { return await withCheckedContinuation { waiting.append($0) } }
        isReading = true
        let text = TextFormat.text(NodeMetrics.all, await read())
        isReading = false
        let others = waiting
        waiting = []
        for other in others { other.resume(returning: text) }
        return text
    }
}
