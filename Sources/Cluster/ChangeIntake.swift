internal import ACSReplication
internal import Transport

/// Asks for the next batch of changes when the merges of the last one are done. So a slow disk fills the transport's queue
/// and nothing else. Also tells whether a message has waited, since it then shows an earlier time than its sender's clock
/// does.
struct ChangeIntake: Sendable {
    /// A message that has waited for this long does not show its sender's clock any more.
    private static let freshness: Duration = .milliseconds(500)
    /// If a core gets no input for this long, its process was paused: a core has something to do each second.
    private static let standstill: Duration = .milliseconds(1_500)
    /// A driver hands over the waiting messages within this time after a merge.
    private static let handingOver: Duration = .milliseconds(100)

    private var merges: Set<MergeToken> = []
    private var isRebuilding: Bool = false
    private var awaitsBatch: Bool = false
    /// When the first batch was taken behind which messages may still wait.
    private var waitingSince: EngineInstant?
    /// When the last merge ended. Messages that waited for it are taken at once.
    private var mergedAt: EngineInstant?
    private var lastInput = EngineInstant.zero
    private var staleUntil = EngineInstant.zero

    private var isMerging: Bool { !merges.isEmpty || isRebuilding }

    /// Whether to ask the driver for a batch now. Call this after each input.
    mutating func takeRequest() -> Bool {
        guard !awaitsBatch, !isMerging else { return false }
        awaitsBatch = true
        return true
    }

    /// Notes the time of an input. After a pause the first messages are old, however soon they are taken.
    mutating func noteInput(at now: EngineInstant) {
        if now - lastInput > Self.standstill { staleUntil = now + Self.standstill }
        lastInput = now
    }

    /// The driver hands over a batch. Returns whether its messages have just arrived.
    mutating func noteBatch(count: Int, at now: EngineInstant) -> Bool {
        awaitsBatch = false
        defer {
            if count >= NodeCore.maxArrivals {
                waitingSince = waitingSince ?? now
                mergedAt = nil
            }
        }
        guard now >= staleUntil else { return false }
        guard let since = waitingSince else { return true }
        if count < NodeCore.maxArrivals { waitingSince = nil }
        // Messages that come this long after the end of a merge have not waited for it.
        let hasWaited = mergedAt.map { now - $0 < Self.handingOver } ?? true
        return now - since < Self.freshness || !hasWaited
    }

    /// Notes the merges that the engine wants for a batch.
    mutating func note(_ effects: [ReplicationEngine.Effect], at now: EngineInstant) {
        for case .merge(let token, _) in effects { merges.insert(token) }
        for case .rebuild in effects { isRebuilding = true }
        guard isMerging else { return }
        waitingSince = waitingSince ?? now
        mergedAt = nil
    }

    /// Notes that the store has finished this merge or given it up. Returns whether it was that of a batch.
    @discardableResult
    mutating func noteMerged(_ token: MergeToken, at now: EngineInstant) -> Bool {
        defer { if !isMerging { mergedAt = now } }
        return merges.remove(token) != nil
    }

    /// Notes that the store has answered `.rebuild`.
    mutating func noteRebuilt(at now: EngineInstant) {
        isRebuilding = false
        if !isMerging { mergedAt = now }
    }
}
