internal import ACSReplicatedData
internal import ACSRuntime

/// Measures the collections of one store, and remembers the results. It reads only after a caller has asked, so it costs
/// writes and idle nodes nothing.
///
/// A *round* reads each history's ends, and each collection that fits into one short read. Callers wait briefly for it.
/// Larger collections need a *pass* over all records, for which no caller waits. Both end when the store closes.
package actor CollectionSurvey {
    private struct Measurement {
        let size: CollectionSize
        /// The store's summary before the first read. The size is current while the store has this one.
        let summary: TreeSummary
        let began: ContinuousClock.Instant
    }

    private struct Findings {
        var measurement: Measurement?
        var history: HistoryReach?
        var needsPass: Bool = false
    }

    private let patience: Duration
    private var findings: [String: Findings] = [:]
    /// Opens when the running round has ended or is late; `nil`: none runs.
    private var roundEnd: AsyncLatch?
    private var isPassRunning: Bool = false
    private var roundBudget: TimeBudget = TimeBudget(oneIn: 20, longestRest: .seconds(10))
    private var passBudget: TimeBudget = TimeBudget(oneIn: 200, longestRest: .seconds(3_600))
    /// The reads of records so far, for tests.
    private(set) var recordReadCount: Int = 0

    /// `patience`: callers wait for a round until it is this old, and then get the earlier figures.
    package init(patience: Duration = .milliseconds(100)) { self.patience = patience }

    /// The latest figures of these collections, in their order. A failed read leaves the earlier ones.
    package func figures(of layouts: [CollectionLayout], in store: Store) async -> [CollectionFigures] {
        if roundEnd == nil, roundBudget.allowsWork(at: .now) { beginRound(layouts, store) }
        await roundEnd?.wait()
        let summary: TreeSummary = store.summary
        return layouts.map { (layout: CollectionLayout) -> CollectionFigures in
            let found: Findings = findings[layout.name] ?? Findings()
            var age: Duration = .zero
            if let last = found.measurement, last.summary != summary { age = last.began.duration(to: .now) }
            return CollectionFigures(
                name: layout.name, size: found.measurement?.size, ageSeconds: Int(age.components.seconds),
                history: layout.history == nil ? nil : found.history)
        }
    }

    /// Whether `history_size` cuts the history of one of these collections short. Reads only the ends of each.
    package func hasShortHistory(among layouts: [CollectionLayout], in store: Store) async -> Bool {
        for layout in layouts where layout.history != nil {
            await measureHistory(of: layout, store)
            if findings[layout.name]?.history?.isCutShort == true { return true }
        }
        return false
    }

    private func beginRound(_ layouts: [CollectionLayout], _ store: Store) {
        let names: Set<String> = Set(layouts.map(\.name))
        findings = findings.filter { names.contains($0.key) }
        let end: AsyncLatch = AsyncLatch()
        roundEnd = end
        let timer: Task<Void, Never> = Task { [patience] in
            try? await Task.sleep(for: patience)
            end.open()
        }
        Task {
            for layout in layouts {
                await measureHistory(of: layout, store)
                await measureSize(of: layout.name, store)
            }
            roundEnd = nil
            timer.cancel()
            await runPassIfDue(store)
        }
    }

    private func measureHistory(of layout: CollectionLayout, _ store: Store) async {
        guard let limits = layout.history else { return }
        let (name, now): (String, Int64) = (layout.name, store.wallMilliseconds)
        let read: TimedRead<HistoryReach>? = await store.timedRead { (reader) throws(StoreError) in
            try reader.connection.historyReach(of: name, limits, at: now)
        }
        guard let read else { return }
        roundBudget.spend(read.duration, at: .now)
        findings[name, default: Findings()].history = read.value
    }

    private func measureSize(of name: String, _ store: Store) async {
        let (summary, began): (TreeSummary, ContinuousClock.Instant) = (store.summary, .now)
        guard findings[name]?.measurement?.summary != summary else { return }
        recordReadCount += 1
        let read: TimedRead<CollectionSize?>? = await store.timedRead { (reader) throws(StoreError) in
            try RecordTable.size(of: name, reader.connection)
        }
        guard let read else { return }
        roundBudget.spend(read.duration, at: .now)
        findings[name, default: Findings()].needsPass = read.value == nil
        if let size = read.value {
            findings[name]?.measurement = Measurement(size: size, summary: summary, began: began)
        }
    }

    private func runPassIfDue(_ store: Store) async {
        let (summary, began): (TreeSummary, ContinuousClock.Instant) = (store.summary, .now)
        let due: [String: Findings] = findings.filter { $1.needsPass && $1.measurement?.summary != summary }
        guard !due.isEmpty, !isPassRunning, passBudget.allowsWork(at: began) else { return }
        isPassRunning = true
        defer { isPassRunning = false }
        var pass: RecordTable.SizePass = RecordTable.SizePass(sizes: due.mapValues { _ in CollectionSize() })
        while !pass.isDone {
            recordReadCount += 1
            let start: RecordTable.SizePass = pass
            let read: TimedRead<RecordTable.SizePass>? = await store.timedRead { (reader) throws(StoreError) in
                try RecordTable.advance(start, reader.connection)
            }
            guard let read else { return }
            pass = read.value
            passBudget.spend(read.duration, at: .now)
            // Reconciliations use the same reader, and keep nine tenths of its time.
            try? await Task.sleep(for: min(read.duration * 9, Duration.seconds(1)))
        }
        // A collection that has become small meanwhile has a later measurement.
        for (name, size) in pass.sizes where findings[name]?.needsPass == true {
            findings[name]?.measurement = Measurement(size: size, summary: summary, began: began)
        }
    }
}

private struct TimedRead<Value: Sendable>: Sendable {
    let value: Value
    /// Without the wait for a reader.
    let duration: Duration
}

extension Store {
    /// Reads outside of the lane of lists, which may be slow. `nil`: the read has failed.
    fileprivate func timedRead<Value: Sendable>(_ body: @escaping @Sendable (Reader) throws(StoreError) -> Value) async
        -> TimedRead<Value>?
    {
        try? await readers.read(.walk) { (reader: Reader) throws(StoreError) -> TimedRead<Value> in
            let began: ContinuousClock.Instant = .now
            let value: Value = try body(reader)
            return TimedRead(value: value, duration: began.duration(to: .now))
        }
    }
}
