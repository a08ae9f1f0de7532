internal import Replication
internal import Store

/// The part of collection that needs no cluster: the rounds of a node that stands alone, and the shrinking of the file.
struct Tidying {
    /// Rounds at one tick, at most.
    private static let maxRounds = 4
    private static let retryTicks = 60

    /// Time between rounds; `nil` for a member, whose core leads them.
    private let interval: Duration?
    private var nextRound = ContinuousClock.now
    /// As of the last tick. A change of either may have freed pages.
    private var last = (floor: Floor(), rescuedCount: 0)
    /// A reader has kept the files from shrinking.
    private var isHindered = false
    /// Ticks until the file is shrunk. A busy collection frees more pages first.
    private var ticksToShrink: Int? = 1

    init(_ settings: Settings) { interval = settings.cluster == nil ? settings.database.collectionInterval : nil }

    /// Call this once a second. It does not wake the writer of an idle store.
    mutating func tick(_ store: Store) async throws(StoreError) {
        let present = (floor: store.collection.state.floor, rescuedCount: store.rescuedCount)
        ticksToShrink = present != last ? 2 : ticksToShrink.flatMap { $0 > 0 ? $0 - 1 : nil }
        last = present
        if ticksToShrink == 0 {
            // This wait stays if the store throws.
            ticksToShrink = Self.retryTicks
            isHindered = try await !store.shrink(isRepeated: isHindered)
            ticksToShrink = isHindered ? 2 : nil
        }

        guard let interval, store.collection.tombstoneCount > 0, nextRound <= .now else { return }
        nextRound = .now + interval
        for _ in 0..<Self.maxRounds {
            guard try await store.collectAlone(age: interval) else { return }
        }
        nextRound = .now
    }
}
