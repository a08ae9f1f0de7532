import ACSReplication
import ACSRuntime
import Testing
import Transport

@testable import AutoClusterSyncNode

@Suite("Writes that wait for the driver")
struct CommitWaitsTests {
    private let waits = CommitWaits()
    private let answers = LockedBox<[AutoClusterSyncNode.Confirmation?]>([])

    private func add(_ rowCount: Int, _ concerns: [ACSReplication.WriteConcern]) {
        waits.add(rowCount: rowCount, concerns) { [answers] answer in answers.update { $0.append(answer) } }
    }

    @Test("The writes of a commit share one wait for each concern, which begins when their rows have numbers")
    func groups() {
        add(3, [.majority])
        add(3, [.all])
        add(3, [.majority])
        add(4, [.majority])
        #expect(waits.takeNumbered(rowCount: 2, head: 1).isEmpty)
        let groups = waits.takeNumbered(rowCount: 3, head: 2)
        #expect(groups.map(\.concerns) == [[.majority], [.all]])
        #expect(groups.map(\.replies.count) == [2, 1])
        #expect(waits.takeNumbered(rowCount: 4, head: 3).map(\.rowCount) == [4])
        #expect(answers.value.isEmpty)
    }

    @Test("A write that comes after its number is answered at once, or wakes the driver if it has a concern")
    func late() {
        _ = waits.takeNumbered(rowCount: 1, head: 7)
        add(1, [])
        #expect(waits.lateGroups.takeNow().isEmpty)
        add(1, [.all])
        #expect(answers.value.map { $0?.head } == [7])
        #expect(waits.lateGroups.takeNow().count == 1)
        #expect(waits.takeNumbered(rowCount: 0, head: 7).count == 1)
    }

    @Test("The driver's end answers each write once, and meets no concern")
    func end() {
        _ = waits.takeNumbered(rowCount: 1, head: 7)
        add(1, [.all])
        add(2, [.all])
        waits.end()
        add(3, [])
        #expect(answers.value.map { $0?.head } == [7, 8, 8])
        #expect(answers.value.map { $0?.end?.cause } == [.timedOut, .timedOut, nil])
    }
}
