import ACSRuntime
import Testing

@Suite("Semaphores")
struct AsyncSemaphoreTests {
    @Test("Only so many tasks run at once, all get their turn, and one too many is refused")
    func turns() async throws {
        let turns = AsyncSemaphore(3, maximumWaiting: 50)
        let counts = LockedBox((now: 0, most: 0, done: 0))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<50 {
                group.addTask {
                    try await turns.run {
                        counts.update { $0 = ($0.now + 1, max($0.most, $0.now + 1), $0.done) }
                        await Task.yield()
                        counts.update { $0 = ($0.now - 1, $0.most, $0.done + 1) }
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(counts.value.now == 0 && counts.value.done == 50 && counts.value.most <= 3)
        let single = AsyncSemaphore(1, maximumWaiting: 0)
        try await single.run {
            _ = await #expect(throws: AsyncSemaphore.Crowded.self) { try await single.run {} }
        }
        try await single.run {}
    }
}
