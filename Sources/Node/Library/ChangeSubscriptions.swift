internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore

/// Hands the changes of the store to the readers in Swift. The writer's thread only appends a shared array for each
/// reader. Filters and decoding run in the readers' tasks.
final class ChangeSubscriptions: Sendable {
    private struct Reader: Sendable {
        weak var subscription: ChangeSubscription?
    }

    /// By collection; `nil` after the end.
    private let readers: LockedBox<[String: [Reader]]?> = LockedBox([:])

    /// The subscription lasts as long as it is held. `withGap`: it begins with one.
    func add(to collection: String, withGap: Bool) -> ChangeSubscription {
        let subscription: ChangeSubscription = ChangeSubscription(withGap: withGap)
        let hasEnded: Bool = readers.update { all in
            all?[collection, default: []].removeAll { $0.subscription == nil }
            all?[collection]?.append(Reader(subscription: subscription))
            return all == nil
        }
        if hasEnded { subscription.end() }
        return subscription
    }

    /// `nil`: any record may have changed.
    func note(_ changes: [ItemChange]?) {
        guard let all = readers.value, !all.isEmpty else { return }
        guard let changes else {
            for reader in all.values.joined() { reader.subscription?.add(nil, bytes: 0) }
            return
        }
        for (name, batch) in Dictionary(grouping: changes, by: { ($0.new ?? $0.old)?.key.collection ?? "" }) {
            guard let readers = all[name] else { continue }
            let bytes: Int = batch.reduce(0) { $0 + ($1.old?.byteCount ?? 0) + ($1.new?.byteCount ?? 0) }
            for reader in readers { reader.subscription?.add(batch, bytes: bytes) }
        }
    }

    func end() {
        for reader in (readers.exchange(nil) ?? [:]).values.joined() { reader.subscription?.end() }
    }
}

/// The changes that one reader has not taken yet.
final class ChangeSubscription: Sendable {
    enum Next {
        case changes([ItemChange])
        /// Changes were dropped, and are until `restart`.
        case gap
        /// Wait for `rings`.
        case nothing
    }

    private struct State: Sendable {
        var batches: [[ItemChange]] = []
        var bytes: Int = 0
        var hasGap: Bool = false
    }

    private static let maximumBytes: Int = 8 << 20

    let rings: AsyncStream<Void>
    private let bell: AsyncStream<Void>.Continuation
    private let state: LockedBox<State>

    init(withGap: Bool) {
        (rings, bell) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        state = LockedBox(State(hasGap: withGap))
    }

    /// `nil`: any record may have changed. A reader that has taken all gets a batch of any size.
    func add(_ batch: [ItemChange]?, bytes: Int) {
        state.update { state in
            guard let batch, !state.hasGap, state.batches.isEmpty || state.bytes + bytes <= Self.maximumBytes else {
                return state = State(hasGap: true)
            }
            state.batches.append(batch)
            state.bytes += bytes
        }
        bell.yield()
    }

    func take() -> Next {
        let taken: State = state.update { state in
            defer { state = State(hasGap: state.hasGap) }
            return state
        }
        return taken.hasGap ? .gap : taken.batches.isEmpty ? .nothing : .changes(Array(taken.batches.joined()))
    }

    func restart() { state.value = State() }

    func end() { bell.finish() }
}
