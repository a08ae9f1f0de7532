import ACSReplicatedData
import ACSRuntime
import ACSSimulationSupport
@testable import ACSStore
import ACSTestSupport
import Foundation
import Testing
import Transport

@Suite("Writes that wait", .timeLimit(.minutes(5)))
struct WaitingWriteTests {
    let directory: TemporaryDirectory
    let clock = TestClock()
    var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    /// Holds a thread of the store, as a disk does.
    private final class Hold: Sendable {
        private let isReached = AtomicFlag()
        private let gate = DispatchSemaphore(value: 0)

        func wait() {
            isReached.set()
            _ = gate.wait(timeout: .now() + 50)
        }

        func reached() async throws { try await eventually("the thread is held") { isReached.isSet } }

        func release() { gate.signal() }
    }

    private func hang(_ store: Store) async throws -> Hold {
        let hold = Hold()
        _ = Task { try await store.write { _ in hold.wait() } }
        try await hold.reached()
        return hold
    }

    /// `eventually`, for a thread that may block.
    private func block(_ claim: Comment, until condition: () -> Bool) throws {
        let deadline = ContinuousClock.now + Patience.time
        while !condition(), ContinuousClock.now < deadline { usleep(1_000) }
        try #require(condition(), claim)
    }

    private func remoteRow(_ key: String) -> EncodedRow {
        let stamp = Stamp(time: HybridTime(milliseconds: clock.milliseconds), origin: NodeID(7))
        return EncodedRow(.created(key: ByteString(key), text: ByteString("remote"), atMilliseconds: 0, stamp: stamp))
    }

    private func stampTimes(_ store: Store) async throws -> [Int64] {
        try await allRows(of: store).map(\.latestStamp.time.milliseconds)
    }

    @Test("A store whose change is visible is not idle before it has reported the change")
    func idleAfterEvents() async throws {
        let hold = Hold()
        var configuration = StoreConfiguration.test(path, clock: clock)
        configuration.onChanges = { if $0[.todo]?.isEmpty == false { hold.wait() } }
        let store = try Store.open(configuration)
        async let created = store.create(externID: "a", text: "x")
        try await hold.reached()
        #expect(store.todoCount == 1 && store.waitingWriteCount == 0 && !store.isIdle)
        hold.release()
        _ = try await created
        try await eventually("the store is idle") { store.isIdle }
    }

    @Test("A write that runs again after a rollback keeps the time of its arrival")
    func arrivalAfterRollback() async throws {
        let store = try Store.open(.test(path, clock: clock))
        let (hold, arrival) = (try await hang(store), clock.milliseconds)
        async let created = store.create(externID: "a", text: "x")
        try await eventually("the write waits") { store.waitingWriteCount == 1 }
        clock.milliseconds += 500
        async let failed = failure {
            try await store.write { (transaction) throws(StoreError) in
                _ = try transaction.creation(after: nil, atMilliseconds: nil)
                throw .stampsUsedUp
            }
        }
        try await eventually("both wait") { store.waitingWriteCount == 2 }
        hold.release()
        _ = try await created
        #expect(await failed == .stampsUsedUp)
        #expect(try await stampTimes(store) == [arrival])
    }

    @Test("Each kind of write is stamped with the time of its arrival")
    func arrival() async throws {
        let store = try Store.open(.test(path, clock: clock))
        for key in ["updated", "deleted"] { _ = try await store.created(key) }
        try await store.write { (transaction) throws(StoreError) in
            try transaction.database.connection.execute(
                "INSERT INTO rescued VALUES (9, 'rescued', 'x', 0, '2026-01-01T00:00:00.000Z')")
        }
        clock.milliseconds += 60_000
        let (hold, arrival) = (try await hang(store), clock.milliseconds)
        async let created = store.create(externID: "created", text: "x")
        async let updated = store.update(.externID("updated"), text: "x")
        async let deleted = store.delete(.externID("deleted"))
        async let imported: Void = store.fill(1)
        async let restored = store.releaseRescued(nil, restores: true)
        try await eventually("all wait") { store.waitingWriteCount == 5 }
        clock.milliseconds += 300
        hold.release()
        _ = try await (created, updated, deleted, imported, restored)
        #expect(try await stampTimes(store) == Array(repeating: arrival, count: 5))
        await store.close()
    }

    @Test("A write that waits for a lock keeps the time of its arrival, also if the other program edits a todo")
    func lock() async throws {
        let store = try Store.open(.test(path, clock: clock))
        _ = try await store.created("edited")
        clock.milliseconds += 60_000
        let arrival = clock.milliseconds
        // The writer waits 5 s for a lock, and other tests may keep all tasks waiting for longer.
        let (created, fault) = try await Blocking.run {
            let other = try OtherProgram(path)
            try other.run("BEGIN IMMEDIATE; UPDATE todos SET todo = 'outside'")
            let created = Task { try await store.created("created") }
            try block("the write has arrived") { store.writer.queue.oldestArrival == arrival }
            for _ in 0...StallWatch.looksThatCount {
                let progress = store.writer.queue.vitals.progress.value
                try block("the writer tries again") { store.writer.queue.vitals.progress.value > progress }
                store.watchDisk()
            }
            let fault = store.diskFault
            clock.milliseconds += 300
            try other.run("COMMIT")
            return (created, fault)
        }
        #expect(fault == nil, "the wait for a lock is no hang of the disk")
        _ = try await created.value
        #expect(try await stampTimes(store) == [arrival, arrival])
        await store.close()
    }

    @Test("A merge does not overtake a write that came before it")
    func order() throws {
        let store = try SteppedStore(.test(path, clock: clock))
        defer { store.close() }
        store.create(externID: "b", text: "x") { _, _ in }
        while store.beginTransaction() { store.commitTransaction() }
        store.write(TodoWrite(.create, .externID("c"), text: "x"), arrival: clock.milliseconds) { _, _ in }
        store.write(TodoWrite(.update, .externID("b"), text: "given up"), arrival: clock.milliseconds) { _, _ in
        }
        clock.milliseconds += 300
        store.merge([remoteRow("b")]) { _ in }
        while store.beginTransaction(maxLocalRequests: 1) { store.commitTransaction() }
        #expect(try store.todo(externID: "b")?.text == "remote")
    }

    @Test("While the writer stands still, waiting and new requests fail and are never written")
    func stall() async throws {
        let store = try Store.open(.test(path, clock: clock))
        for _ in 0...StallWatch.looksThatCount { store.watchDisk() }
        #expect(store.diskFault == nil, "an idle writer does not hang")
        let (hold, row) = (try await hang(store), remoteRow("merged"))
        async let waiting = failure { _ = try await store.created("waiting") }
        async let merge = failure { _ = try await store.merge([row]) }
        try await eventually("both wait") { store.waitingWriteCount == 2 }
        for _ in 0..<StallWatch.looksThatCount { store.watchDisk() }
        #expect(store.diskFault == nil && store.waitingWriteCount == 2)
        store.watchDisk()
        #expect(store.diskFault == .hanging)
        #expect(await [waiting, merge] == [.diskHangs, .diskHangs])
        #expect(await failure { _ = try await store.created("new") } == .diskHangs)
        hold.release()
        try await eventually("the disk is back") { store.diskFault == nil }
        _ = try await store.created("after")
        #expect(try await store.page(limit: 10).map(\.externID) == ["after"])
        await store.close()
    }

    @Test("While the readers stand still, the reads of walks fail")
    func readers() async throws {
        let store = try Store.open(.test(path, clock: clock))
        let hold = Hold()
        async let held = failure { try await store.readers.read(.walk) { _ in hold.wait() } }
        try await hold.reached()
        for _ in 0...StallWatch.looksThatCount { store.watchDisk() }
        #expect(await held == .diskHangs)
        #expect(await failure { _ = try await allRows(of: store) } == .diskHangs)
        hold.release()
        try await eventually("the readers are back") {
            store.watchDisk()
            return await failure { _ = try await allRows(of: store) } == nil
        }
        await store.close()
    }

    @Test("A full disk is named until a write succeeds")
    func fullDisk() async throws {
        let store = try Store.open(.test(path, clock: clock))
        let text = String(repeating: "x", count: 100_000)
        // This stores the bound of the clock, so that the delete below has nothing to write.
        _ = try await store.created("first")
        try await store.limitPages(1)
        #expect(await failure { _ = try await store.created("a", text) } == .diskFull(path: store.path))
        #expect(try await !store.delete(.externID("missing")))
        #expect(store.diskFault == .full)
        try await store.limitPages(1_000)
        _ = try await store.created("a", text)
        #expect(store.diskFault == nil)
        await store.close()
    }
}
