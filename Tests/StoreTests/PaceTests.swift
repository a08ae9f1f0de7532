import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Glibc
import Testing

@Suite("Upkeep yields to clients", .timeLimit(.minutes(5)))
struct PaceTests {
    @Test("A part ends only after its slice, and only for a write that waits")
    func parts() async throws {
        let shop = try Shop()
        let store = shop.store
        let (verdicts, write) = try await store.chore { core in
            let queue = core.context.queue
            let old = queue.beginPart(at: .now - Pace.slice)
            let alone = old()
            let write = Task { try await store.created("milk") }
            for _ in 0..<90_000 where queue.waitingCount == 0 { usleep(1_000) }
            return ([alone, old(), queue.beginPart(at: .now + .seconds(600))()], write)
        }
        _ = try await write.value
        #expect(verdicts == [false, true, false])
        await shop.store.close()
    }

    @Test("The upkeep copies a log of a few hundred pages, and leaves a shorter one")
    func checkpoints() async throws {
        let shop = try Shop()
        func uncopied() async throws -> Int {
            try await shop.store.chore { $0.database.connection.logPages.uncopiedCount }
        }
        try await shop.write(.create, "tea")
        try await shop.store.repair(after: nil)
        #expect(try await uncopied() > 0)
        let long = String(repeating: "x", count: 30_000)
        _ = try await shop.store.write((0..<30).map { product(.create, "\($0)", ["name": .string(long)]) })
        #expect(shop.store.fileSizes.database < 1 << 20)
        try await shop.store.repair(after: nil)
        #expect(try await uncopied() == 0 && shop.store.fileSizes.database > 1 << 20)
    }
}
