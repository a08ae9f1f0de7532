import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Dispatch
import Testing

@Suite("Figures of collections", .timeLimit(.minutes(5)))
struct CollectionSurveyTests {
    private func patientSurvey() -> CollectionSurvey { CollectionSurvey(patience: .seconds(120)) }

    private func measured(_ shop: Shop, by survey: CollectionSurvey) async throws -> CollectionSize {
        while true {
            if let size = await survey.figures(of: [shop.layout], in: shop.store)[0].size { return size }
            try await Task.sleep(for: .milliseconds(20))
        }
    }

    private func history(_ shop: Shop) async -> HistoryReach? {
        await patientSurvey().figures(of: [shop.layout], in: shop.store)[0].history
    }

    @Test("sizes are exact, and unchanged records are not read again", arguments: [2, 2_000, 2_001, 4_000])
    func sizes(count: Int) async throws {
        let shop = try Shop(Shop.mergingLayout())
        let other = RecordWrite(.put, RowKey(.record, "products2/a"))
        _ = try await shop.store.write((0..<count).map { product(.put, "\($0)") } + [other])
        try await shop.add(1, (0..<1_023).map { "\($0)" }, to: "0")
        try await shop.add(1, (0..<1_022).map { "\($0)" }, to: "1")
        try await shop.restart()
        let survey = patientSurvey()
        let size = try await measured(shop, by: survey)
        let bytes = try shop.rows("SELECT sum(length(bytes)) FROM acs_records WHERE extern_id GLOB 'products/*'")
        #expect(size.recordCount == count && bytes == ["\(size.bytes)"])
        #expect(size.crowdedCount == 1 && size.mostEntryCount == 1_024)
        let before = await survey.recordReadCount
        #expect(count <= 2_000 ? before == 1 : before >= 3)
        _ = try await measured(shop, by: survey)
        let after = await survey.recordReadCount
        #expect(after == before)
    }

    @Test("a caller gets an answer while the reader hangs")
    func hangingReader() async throws {
        let shop = try Shop()
        let (store, began, gate) = (shop.store, AsyncLatch(), DispatchSemaphore(value: 0))
        let hang: @Sendable (Reader) throws(StoreError) -> Void = { _ in
            began.open()
            gate.wait()
        }
        let hanging = Task { try? await store.readers.read(.walk, hang) }
        await began.wait()
        let survey = CollectionSurvey(patience: .milliseconds(1))
        let figures = await survey.figures(of: [shop.layout], in: store)
        gate.signal()
        _ = await hanging.value
        #expect(figures.map(\.name) == ["products"])
        let size = try await measured(shop, by: survey)
        #expect(size.recordCount == 0)
    }

    @Test("a history is cut short by its size, and not by its youth")
    func reach() async throws {
        let clock = TestClock(1_800_000_000_000)
        let limits = HistoryLimits(milliseconds: 3_600_000, bytes: 4_096)
        let shop = try Shop(Shop.mergingLayout(history: limits), clock: clock)
        clock.milliseconds += 60_000
        let young = await history(shop)
        #expect(young == HistoryReach(seconds: 60, declaredSeconds: 3_600, bytes: 0, isCutShort: false))
        for digit in 0..<9 {
            try await shop.write(.put, "tea", ["name": .string(String(repeating: "\(digit)", count: 1_000))])
        }
        clock.milliseconds += 5_000
        try await shop.store.repair(after: nil)
        let full = await history(shop)
        #expect(full?.seconds == 5 && full?.isCutShort == true)
        clock.milliseconds += 3_600_000
        let old = await history(shop)
        #expect(old?.seconds == 3_600 && old?.isCutShort == false)
    }

    @Test("a budget allows a burst, then its share, and never rests beyond its limit")
    func budget() {
        var budget = TimeBudget(oneIn: 10, longestRest: .seconds(60))
        let now = ContinuousClock.now
        for (work, rest) in [(1, 0), (2, 20), (1_000, 60)] {
            budget.spend(.seconds(work), at: now)
            #expect(budget.allowsWork(at: now.advanced(by: .seconds(rest))))
            #expect(!budget.allowsWork(at: now.advanced(by: .seconds(rest - 1))))
        }
    }
}
