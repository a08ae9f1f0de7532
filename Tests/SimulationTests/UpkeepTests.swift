import ACSReplicatedData
import ACSSimulationSupport
@testable import ACSSimulation
@testable import ACSStore
import Testing
import Transport

@Suite("The schedule of a store's upkeep")
struct UpkeepTests {
    private typealias Job = UpkeepSchedule.Job

    /// The milliseconds at which each job begins, in the first seconds. `run` gives a job's outcome and its milliseconds.
    private func starts(
        for seconds: Int = 6, interval: Duration? = nil, rescuesAt: Int64 = .max, tableWork: Range<Int64> = 0..<0,
        rowCount: Int = 0, damageAt: Int64 = .max,
        _ run: (Job, Int64) -> (UpkeepSchedule.Outcome, Int) = { _, _ in (.done, 0) }
    ) -> (Job) -> [Int64] {
        var (schedule, now) = (UpkeepSchedule(gcInterval: interval), EngineInstant.zero)
        var starts: [(job: Job, time: Int64)] = []
        while now < .zero + .seconds(seconds), starts.count < 1_000_000 {
            let time = now.wholeMilliseconds
            let status = UpkeepSchedule.Status(
                watermark: Watermark(), tombstoneCount: 1, rescuedCount: time < rescuesAt ? 0 : 1,
                hasTableWork: tableWork.contains(time), rowCount: rowCount, suspicionCount: time < damageAt ? 0 : 1)
            guard let job = schedule.nextJob(status, at: now) else {
                now = max(now + .milliseconds(1), schedule.nextDeadline)
                continue
            }
            starts.append((job, time))
            let (outcome, milliseconds) = run(job, time)
            now = now + .milliseconds(milliseconds)
            schedule.note(outcome, of: job, duration: .milliseconds(milliseconds), at: now)
        }
        return { job in starts.filter { $0.job == job }.map(\.time) }
    }

    @Test("The proof rests as long as it has worked, and the scrub follows it")
    func proof() {
        let times = starts(for: 3) { job, time in job == .prove ? (time < 24 ? .unfinished : .done, 4) : (.done, 0) }
        #expect(times(.prove) == [0, 8, 16, 24])
        #expect(times(.scrub) == [1_000, 2_000])
        #expect(times(.repair(isAfterScrub: false)) == [0])
        #expect(times(.repair(isAfterScrub: true)) == [1_000, 2_000])
    }

    @Test("Work on tables rests for one slice at most, and runs in the pause after a slow repair")
    func tables() {
        let times = starts(tableWork: 2_500..<3_090) { job, _ in
            job == .advanceTables ? (.unfinished, 20) : (.done, job == .repair(isAfterScrub: false) ? 1_000 : 0)
        }
        #expect(times(.advanceTables) == [3_000, 3_030, 3_060])
    }

    @Test("After a pass the scrub rests a second for each row, at most a day, or until a sign of damage")
    func rests() {
        #expect(starts(for: 100, rowCount: 30)(.scrub) == [31_000, 62_000, 93_000])
        #expect(starts(for: 180_000, rowCount: 1_000_000)(.scrub) == [86_401_000, 172_802_000])
        #expect(starts(for: 300, rowCount: 1_000_000, damageAt: 10_000)(.scrub) == [11_000])
    }

    @Test("Slow jobs run more rarely")
    func pauses() {
        #expect(starts { job, _ in (.done, job == .scrub ? 10 : 0) }(.scrub) == [1_000, 4_000])
        let isRepair = [Job.repair(isAfterScrub: false), .repair(isAfterScrub: true)].contains
        #expect(starts { job, _ in (.done, isRepair(job) ? 200 : 0) }(.scrub) == [3_000])
        #expect(starts(for: 3) { job, _ in (job == .prove ? .failed : .done, 0) }(.prove) == [0, 1_000, 2_000])
    }

    @Test("The file shrinks at the start and after pages were freed, and again after a reader or a failure")
    func shrinking() {
        let first = Job.shrink(isRepeated: false)
        #expect(starts(rescuesAt: 2_000)(first) == [0, 4_000])
        #expect(starts { job, _ in (job == first ? .unfinished : .done, 0) }(.shrink(isRepeated: true)) == [2_000])
        #expect(starts(for: 70) { job, _ in (job == first ? .failed : .done, 0) }(first) == [0, 60_000])
    }

    @Test("A node that stands alone collects at its interval, and at most four times a second while tombstones wait")
    func rounds() {
        let round = Job.collect(age: .seconds(3))
        let times = starts(interval: .seconds(3)) { job, time in (job == round && time == 0 ? .unfinished : .done, 0) }
        #expect(times(round) == [0, 0, 0, 0, 1_000, 4_000])
    }

    @Test("A power cut at any step of collecting and shrinking loses no todo, and the next start ends the work")
    func powerCuts() throws {
        func open(_ disk: VirtualDisk, second: Int64) throws -> SteppedStore {
            var configuration = StoreConfiguration(path: disk.path)
            configuration.files = VirtualFiles()
            configuration.wallClock = { WallReading(milliseconds: NodeClock.epochMilliseconds + second * 1_000) }
            return try SteppedStore(configuration)
        }
        func keepUp(_ store: SteppedStore) throws {
            var (schedule, scrub) = (UpkeepSchedule(gcInterval: .seconds(1)), Scrub())
            for now in [EngineInstant.zero, .zero + .seconds(2)] {
                while let job = schedule.nextJob(store.upkeepStatus, at: now) {
                    schedule.note(try store.perform(job, &scrub), of: job, duration: .zero, at: now)
                }
            }
        }
        let filled = VirtualDisk(seed: 1)
        do {
            let store = try open(filled, second: 0)
            for key in 0..<9 {
                store.create(externID: "\(key)", text: String(repeating: "x", count: 30_000)) { _, _ in }
            }
            for key in 1..<9 { store.write(TodoWrite(.delete, .externID("\(key)"))) { _, _ in } }
            store.close()
        }
        var wereWhole: Set<Bool> = []
        for step in stride(from: 1, to: 200, by: 9) {
            let disk = filled.copy(seed: UInt64(step))
            let first = try open(disk, second: 60)
            disk.endProcess(after: step)
            wereWhole.insert((try? keepUp(first)) != nil)
            withExtendedLifetime(first) { disk.cutPower() }
            let store = try open(disk, second: 120)
            try keepUp(store)
            #expect(try store.integrityFault() == nil)
            #expect(try store.todo(externID: "0") != nil && store.summary.count == 1, "step \(step)")
            store.close()
            #expect(try #require(disk.file(disk.path)).content.count < 200_000, "step \(step)")
        }
        #expect(wereWhole == [false, true])
    }
}
