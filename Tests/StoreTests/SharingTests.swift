import ACSReplicatedData
import ACSRuntime
import Testing

@testable import ACSStore

@Suite("What callers share")
struct SharingTests {
    private func begun(_ jobs: inout LongJobs<Int>) -> [Int] {
        var all: [Int] = []
        while let (job, _) = jobs.begin() { all.append(job) }
        return all.sorted()
    }

    @Test("A caller with many slow lists leaves a slot of each kind to another one, until it is alone again")
    func slots() {
        var jobs = LongJobs<Int>(threadCount: 6, maxQuickCount: 2, maxSlowCount: 2)
        for job in [10, 11, 12] { jobs.append(job, .slow, of: 1) }
        for job in [13, 14, 20] { jobs.append(job, .quick, of: job / 10) }
        let first = begun(&jobs)
        let states = [1, 2].map { jobs.advance(from: .quick, of: $0) }
        #expect(first == [10, 13, 20])
        #expect(states == [.postponed, .slow])
        jobs.end(.slow, of: 2)
        #expect(!jobs.canBegin)
        for _ in 0..<5 { jobs.fadeUsage() }
        let later = begun(&jobs)
        #expect(later == [11, 14])
    }

    @Test("Only the caller that has its share of waiting writes is refused")
    func writes() async throws {
        let shop = try Shop()
        let store = shop.store
        func write(as id: Int) async -> StoreError? {
            await withCheckedContinuation { task in
                store.submit([product(.put, "a")], mode: .atomic, for: id) { result in
                    if case .failure(let error) = result { return task.resume(returning: error) }
                    task.resume(returning: nil)
                }
            }
        }
        store.waitingWrites.update { $0[1] = Store.maxWaitingWritesOfUser }
        #expect(await write(as: 1) == .overloaded)
        #expect(await write(as: 2) == nil)
        store.waitingWrites.update { $0[1] -= 1 }
        for _ in 0..<2 { #expect(await write(as: 1) == nil) }
        await store.close()
    }

    @Test("As a disk fills, clients stop first, and then merges and history; free pages count as room")
    func disk() {
        let rooms = [128, 127, 64, 63].map { (free: Int64) in
            DiskRoom(capacity: 1_000 << 20, fileBytes: 990 << 20, freePageBytes: (free - 10) << 20)
        }
        #expect(rooms.map(\.admitsWrites) == [true, false, false, false])
        #expect(rooms.map(\.admitsMerges) == [true, true, true, false])
        #expect(rooms.map(\.historyBytesToFree) == [0, 0, 0, 163_840])
    }
}
