import Testing

@testable import ACSOperations
@testable import ACSREST

@Suite("The turns of downloads")
struct DownloadTurnTests {
    @Test("A request that has waited in vain, or whose client has left, gives up its place")
    func givesUp() async throws {
        let slot = DownloadSlot()
        let first = try slot.take()
        await #expect(throws: Problem.downloadRuns) { try await slot.takeInTurn(within: .zero, while: { true }) }
        await #expect(throws: Problem.downloadRuns) { try await slot.takeInTurn(while: { false }) }
        first.release()
        try await slot.takeInTurn(within: .zero, while: { true }).release()
    }

    @Test("Waiting requests get their turns, and one beyond the bound is refused")
    func bound() async throws {
        let slot = DownloadSlot()
        let first = try slot.take()
        let outcomes = await withTaskGroup(of: Bool.self, returning: [Bool].self) { group in
            for _ in 0...DownloadSlot.maxWaitingCount {
                group.addTask { (try? await slot.takeInTurn(within: .seconds(300), while: { true })) != nil }
            }
            var outcomes: [Bool] = []
            for await outcome in group {
                outcomes.append(outcome)
                first.release()
            }
            return outcomes
        }
        #expect(outcomes == [false] + Array(repeating: true, count: DownloadSlot.maxWaitingCount))
    }
}
