/// The readers of an `EventStream`, and the choice of those that a round of events wakes. For the stream's actor. It does
/// not know the type of the events, since the compiler would not specialise its loops.
struct EventReaders {
    final class Reader {
        let arguments: Arguments
        let bell: Bell
        fileprivate let audience: Audience
        var position: Int = 0
        var isCommentDue: Bool = false
        var isSnapshotDue: Bool = false
        var isWithinSnapshot: Bool = false

        fileprivate init(_ arguments: Arguments, _ bell: Bell, _ audience: Audience) {
            (self.arguments, self.bell, self.audience) = (arguments, bell, audience)
        }
    }

    /// The readers that get the same events. They are woken together.
    fileprivate final class Audience {
        let key: [UInt8]
        let wantsRound: () -> Bool
        var readerCount: Int = 0
        /// Whether the ring has events for these readers, and they were not woken since.
        var hasNews: Bool = false
        /// Whether the present round wakes the readers.
        var isWoken: Bool = false
        var restsUntil: ContinuousClock.Instant?

        init(key: [UInt8], wantsRound: @escaping () -> Bool) { (self.key, self.wantsRound) = (key, wantsRound) }
    }

    /// The outcome of `wake`.
    struct Round {
        var wokenCount: Int = 0
        /// Whether some readers have news and still rest, so that another round must follow.
        var hasNewsLeft: Bool = false
        /// The time for which all readers rest.
        var rest: Duration = .zero
        /// The readers whose next event the ring has dropped.
        var overtaken: [ObjectIdentifier] = []
    }

    private(set) var all: [ObjectIdentifier: Reader] = [:]
    private var audiences: [[UInt8]: Audience] = [:]

    /// `key`: see `EventView`. `wantsRound`: whether the present round has an event for this reader.
    mutating func add(
        _ id: ObjectIdentifier, _ arguments: Arguments, _ bell: Bell, key: [UInt8], wantsRound: @escaping () -> Bool
    ) -> Reader {
        let audience: Audience = audiences[key] ?? Audience(key: key, wantsRound: wantsRound)
        let reader: Reader = Reader(arguments, bell, audience)
        audience.readerCount += 1
        (audiences[key], all[id]) = (audience, reader)
        return reader
    }

    /// Ends the reader's bell too.
    mutating func remove(_ id: ObjectIdentifier) {
        guard let reader = all.removeValue(forKey: id) else { return }
        reader.bell.finish()
        reader.audience.readerCount -= 1
        if reader.audience.readerCount == 0 { audiences[reader.audience.key] = nil }
    }

    /// Lets the next round wake all readers that have news.
    func endRests() {
        for audience in audiences.values { audience.restsUntil = nil }
    }

    /// Wakes the readers that have news and do not rest. Those without news move past the round's events, so the ring does
    /// not overtake them.
    ///
    /// - Parameters:
    ///   - positions: those before and after the round's events.
    ///   - isForAll: the round has a `reset`.
    ///   - tail: see `EventRing.tail`.
    func wake(for positions: ClosedRange<Int>, isForAll: Bool, tail: Int, at now: ContinuousClock.Instant) -> Round {
        var (round, rest): (Round, Duration?) = (Round(), nil)
        // Costly filters must not hold the stream for long. The remaining ones run only in the tasks of their readers.
        let limit: ContinuousClock.Instant = .now + max(EventLimits.leastPause, EventLimits.rest(of: all.count))
        for audience in audiences.values {
            audience.hasNews = audience.hasNews || isForAll || ContinuousClock.now >= limit || audience.wantsRound()
            if let end = audience.restsUntil, end <= now { audience.restsUntil = nil }
            audience.isWoken = audience.hasNews && audience.restsUntil == nil
            if audience.isWoken {
                (audience.hasNews, audience.restsUntil) = (false, now + EventLimits.rest(of: audience.readerCount))
            }
            if audience.hasNews { round.hasNewsLeft = true }
            let own: Duration = audience.restsUntil.map { $0 - now } ?? .zero
            rest = min(rest ?? own, own)
        }
        round.rest = rest ?? .zero
        for (id, reader) in all {
            if reader.audience.isWoken {
                reader.bell.ring()
                round.wokenCount += 1
            } else if !reader.audience.hasNews, reader.position == positions.lowerBound {
                reader.position = positions.upperBound
            }
            if reader.position < tail { round.overtaken.append(id) }
        }
        return round
    }
}
