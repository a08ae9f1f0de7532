import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import ACSTestSupport
import Foundation
import Testing

@Suite("Lists side by side", .timeLimit(.minutes(5)))
struct FairReadingTests {
    private typealias Query = Task<StoreError?, Never>

    private static func compute(for time: Duration) {
        let clock = ThreadClock()
        let end = clock.time + time
        while clock.time < end {}
    }

    /// A query that holds a snapshot until it is interrupted.
    private func endless(_ shop: Shop, for caller: ListCaller = ListCaller()) -> Query {
        let (store, query) = (shop.store, RecordQuery(shop.layout))
        let body: @Sendable (Reader, RecordQuery) throws(StoreError) -> Void = { (reader, _) throws(StoreError) in
            try reader.snapshot { () throws(StoreError) in
                _ = try reader.connection.integer("SELECT count(*) FROM products")
                _ = reader.isInterrupted()
                Self.compute(for: QueryBudget.maxExtendedTime)
                while !reader.isInterrupted() { usleep(1_000) }
                throw .cancelled
            }
        }
        return Task {
            await failure { try await caller.run { try await store.read(query, QueryBudget(checkCount: 1), body) } }
        }
    }

    private func awaitSlow(_ store: Store, running: Int = ReaderPool.slowCount, waiting: Int) async throws {
        try await eventually("\(running) slow lists run, and \(waiting) wait") {
            let counts = store.readers.counts
            return counts.runningSlow == running && counts.waitingSlow == waiting
        }
    }

    private func occupy(_ shop: Shop) async throws -> [Query] {
        let queries = (0..<ReaderPool.slowCount).map { _ in endless(shop) }
        try await awaitSlow(shop.store, waiting: 0)
        return queries
    }

    @Test("Pages, single rows and walks pass twenty slow lists, which a close ends")
    func passing() async throws {
        let shop = try Shop()
        try await shop.write(.create, "a")
        let query = RecordQuery(shop.layout)
        for _ in 0..<50 { _ = try await shop.store.page(query, timeLimit: .seconds(60)) }
        #expect(shop.store.readers.counts.threads == 3, "lists in a row need no further reader")
        let slow = (0..<20).map { _ in endless(shop) }
        try await awaitSlow(shop.store, waiting: 20 - ReaderPool.slowCount)
        #expect(try await shop.store.page(query, timeLimit: .seconds(60)).rowCount == 1)
        #expect(try await shop.store.record(productKey("a")) != nil)
        #expect(try await shop.store.knownMembers().isEmpty)
        #expect(shop.store.readers.counts.threads <= ReaderPool.maxThreadCount)
        await shop.store.close()
        for query in slow { #expect(await query.value == .closed) }
    }

    @Test("A query a little beyond its budget passes slow lists")
    func extended() async throws {
        let shop = try Shop()
        _ = try await occupy(shop)
        for _ in 0..<3 {
            let result: Result<Bool, StoreError> = await shop.store.readers.list(
                for: ListCaller(), budget: QueryBudget(checkCount: 1)
            ) { reader in (0..<10).contains { _ in reader.isInterrupted() } }
            #expect(try result.get() == false)
        }
        await shop.store.close()
    }

    @Test("Extended lists leave a quick slot free")
    func oneExtension() {
        var jobs = LongJobs<Int>(threadCount: 6, maxQuickCount: 2, maxSlowCount: 2)
        jobs.holdsSlow = true
        let states = [QueryRun.State.quick, .quick, .extended, .quick].map { jobs.advance(from: $0) }
        #expect(states == [.extended, .postponed, .postponed, .extended])
    }

    @Test("A list without an end holds others back for a few looks, and no other program is blamed")
    func outlasted() {
        var relief = LogRelief()
        let period = LogRelief.maxDrainingLooks + LogRelief.backOffLooks
        for look in 0..<100 {
            relief.look(isOversized: true)
            let holds = look % period < LogRelief.maxDrainingLooks
            #expect(relief.holdsSlowLists == holds && !relief.isPinnedByOthers)
        }
    }

    @Test("Long spooled lists leave a slow slot free")
    func longLists() {
        let spool = ListSpool()
        let (last, others) = (spool.begin(), (1..<ReaderPool.slowCount).map { _ in spool.begin() })
        for list in others + others { #expect(spool.admitAsLong(list)) }
        #expect(spool.admitAsLong(last) == false)
        spool.endWriting(others[0])
        #expect(spool.admitAsLong(last))
    }

    @Test("A spooled list is removed in steps")
    func tidying() throws {
        let spool = ListSpool()
        let (ended, living) = (spool.begin(), spool.begin())
        for number in 0..<40 { try spool.append([1], number: number, to: ended, in: nil) }
        try spool.append([2], number: 0, to: living, in: nil)
        spool.end(ended)
        var stepCount = 0
        while spool.tidy() { stepCount += 1 }
        #expect(stepCount == 4)
        #expect(try spool.part(0, of: living) == [2])
    }

    @Test("A wait ends when the caller has gone, and at its bound unless the caller is patient")
    func waiting() async throws {
        let (shop, hasGone) = (try Shop(), AtomicFlag())
        let running = try await occupy(shop)
        let (usual, patient) = (endless(shop), endless(shop, for: ListCaller(isPatient: true)))
        let gone = endless(shop, for: ListCaller(isThere: { !hasGone.isSet }))
        try await awaitSlow(shop.store, waiting: 3)
        hasGone.set()
        for _ in 1..<ReaderSchedule.maxWaitingLooks { shop.store.readers.watch(isLogOversized: false) }
        #expect(await gone.value == .cancelled)
        #expect(shop.store.readers.counts.waitingSlow == 2)
        shop.store.readers.watch(isLogOversized: false)
        #expect(await usual.value == .overloaded)
        var hasty = ListCaller()
        hasty.slowDeadline = .now
        #expect(await endless(shop, for: hasty).value == .cancelled)
        for query in running + [patient] {
            query.cancel()
            #expect(await query.value == .cancelled)
        }
        await shop.store.close()
    }

    @Test("A list that was interrupted and run again has each record once")
    func again() async throws {
        let shop = try Shop()
        _ = try await shop.store.write((0..<12_000).map { product(.create, "\($0)") })
        let running = try await occupy(shop)
        var query = RecordQuery(shop.layout)
        query.limit = 100
        let list = Task { [store = shop.store, query] in
            try await store.list(query, timeLimit: .seconds(60)) {
                Self.compute(for: .milliseconds(2))
                return true
            }
        }
        try await awaitSlow(shop.store, waiting: 1)
        running[0].cancel()
        #expect(try await list.value.partCount == 120)
        await shop.store.close()
    }

    @Test("Slow lists make a gap for an oversized log, and quick ones go on")
    func gap() async throws {
        let shop = try Shop()
        try await shop.write(.create, "a")
        let first = endless(shop)
        try await awaitSlow(shop.store, running: 1, waiting: 0)
        shop.store.readers.watch(isLogOversized: true)
        _ = endless(shop)
        try await awaitSlow(shop.store, running: 1, waiting: 1)
        #expect(try await shop.store.count(RecordQuery(shop.layout), timeLimit: .seconds(60)) == 1)
        #expect(shop.store.fileSizes.log > 0)
        first.cancel()
        try await awaitSlow(shop.store, running: 1, waiting: 0)
        #expect(shop.store.fileSizes.log == 0 && !shop.store.isLogOversized)
        await shop.store.close()
    }

    @Test("Reads that overlap for ever do not let the log pass its bound, though no timer fires")
    func boundedLog() async throws {
        let shop = try Shop { $0.synchronous = .normal }
        let readers = (0..<2).map { number in
            Task { [store = shop.store] in
                while !Task.isCancelled {
                    try await store.readers.read(.list) { (reader) throws(StoreError) in
                        try reader.snapshot { () throws(StoreError) in
                            _ = try reader.connection.integer("SELECT count(*) FROM acs_tables")
                            usleep(number == 0 ? 170_000 : 230_000)
                        }
                    }
                }
            }
        }
        var (largest, text) = (0, String(repeating: "x", count: 60_000))
        for round in 0..<120 {
            text += "y"
            _ = try await shop.store.write((0..<12).map { product(.create, "\(round)-\($0)", ["name": .string(text)]) })
            largest = max(largest, Int(shop.store.fileSizes.log))
        }
        #expect(largest > WriterConnection.maxUsualLogBytes && largest < WriterConnection.maxLogBytes + (4 << 20))
        for reader in readers {
            reader.cancel()
            try await reader.value
        }
        await shop.store.close()
    }

    @Test("Gaps become rare while another reader pins the log, and a busy writer ends one")
    func pinned() {
        var (relief, gaps) = (LogRelief(), [Int]())
        for look in 0..<200 {
            relief.look(isOversized: true)
            guard relief.begin() else { continue }
            gaps.append(look)
            relief.end(isEmptied: false)
        }
        #expect(gaps == [0, 2, 6, 14, 30, 62, 126, 190] && relief.isPinnedByOthers)
        for isOversized in [false, true] { relief.look(isOversized: isOversized) }
        let hasBegun = relief.begin()
        for _ in 0..<3 { relief.look(isOversized: true) }
        #expect(hasBegun && !relief.holdsSlowLists && !relief.isPinnedByOthers)
    }

    @Test("Readers that were opened later follow a recovered file")
    func recovery() async throws {
        let shop = try Shop()
        for query in try await occupy(shop) { query.cancel() }
        try await awaitSlow(shop.store, running: 0, waiting: 0)
        try FileManager.default.removeItem(atPath: shop.directory.file())
        try await shop.store.repair(after: nil)
        try await shop.write(.create, "a")
        for _ in 0..<50 { #expect(try await shop.store.record(productKey("a")) != nil) }
        await shop.store.close()
    }

    @Test("Callers take turns, and slow lists of a caller that has had more time come later")
    func turns() {
        for (kind, expected) in [(LongJobKind.quick, [10, 20, 11, 21, 12]), (.slow, [20, 21, 10, 11, 12])] {
            var (jobs, order) = (LongJobs<Int>(threadCount: 6, maxQuickCount: 2, maxSlowCount: 2), [Int]())
            jobs.charge(.seconds(2), to: 1)
            for job in [10, 11, 12, 20, 21] { jobs.append(job, kind, of: job / 10) }
            while let (job, _) = jobs.begin() {
                order.append(job)
                jobs.end(kind, of: job / 10)
            }
            #expect(order == expected)
        }
    }

    @Test("A writer or a reader that computes is no hanging disk")
    func computing() async throws {
        let shop = try Shop()
        let store = shop.store
        let compute: @Sendable (() -> Void) -> Void = { look in
            let clock = ThreadClock()
            for _ in 0...StallWatch.looksThatCount + 1 {
                let end = clock.time + ThreadActivity.leastWork
                while clock.time < end {}
                look()
            }
        }
        try await store.write(arrival: store.wallMilliseconds) { _ in compute { store.writer.queue.watch() } }
        try await store.readers.read(.walk) { _ in compute { store.readers.watch(isLogOversized: false) } }
        await store.close()
    }

    @Test("The sync of a large log gets more time, but not for ever")
    func largeLog() {
        var (watch, lookCount) = (StallWatch(), 0)
        let vitals = WriterVitals()
        vitals.logBytes.value = WriterConnection.maxUsualLogBytes + (1 << 30)
        while !watch.isStalled {
            watch.look(progress: 0, extraLooks: vitals.syncLooks)
            lookCount += 1
        }
        #expect(lookCount == 1 + StallWatch.looksThatCount + 64)
    }

    @Test(
        "A thread is stuck after a minute in one call to the disk, or ten minutes of computing in one step",
        arguments: [(false, 60), (true, 600)])
    func stuck(isComputing: Bool, looks: Int) {
        var watch = StallWatch()
        for step in 0..<3 {
            for _ in 0..<looks { watch.look(progress: step, isComputing: isComputing) }
            #expect(!watch.isStuck)
        }
        watch.look(progress: 2, isComputing: isComputing)
        #expect(watch.isStuck && watch.isStalled != isComputing)
    }
}
