import Testing

@Suite("The ledger of a record")
struct RecordLedgerTests {
    private var ledger = RecordLedger()

    init() {
        ledger.note(.acknowledged, of: .init(node: 0, tag: "removed", isAdding: true, note: "first"))
        ledger.note(.acknowledged, of: .init(node: 0, tag: "removed", isAdding: false, note: "second"))
        ledger.note(.acknowledged, of: .init(node: 1, tag: "kept", isAdding: true))
        ledger.note(.unknown, of: .init(node: 1, tag: "doubtful", isAdding: true, note: "doubtful"))
        ledger.note(.refused, of: .init(node: 1, tag: "refused", isAdding: true, note: "refused"))
    }

    private func faults(
        count: Int = 3, tags: [String] = ["kept"], note: String? = "second", history: [String] = ["second", "first"],
        on node: Int = 0
    ) -> [String] {
        ledger.faults(
            in: .init(count: count, tags: tags, note: note), history: history.map { .init(note: $0) }, on: node)
    }

    @Test("a write with an unknown outcome may show or not, and a peer may lack versions")
    func allowed() {
        #expect(faults() == [])
        #expect(faults(count: 4, tags: ["doubtful", "kept"], note: "doubtful") == [])
        #expect(faults(history: ["second"], on: 1) == [])
    }

    @Test("a lost, repeated or refused write is a fault")
    func forbidden() {
        #expect(faults(count: 2) == ["the counter is 2, not 3...4"])
        #expect(faults(count: 5) == ["the counter is 5, not 3...4"])
        #expect(faults(tags: []) == ["the set lacks kept"])
        #expect(faults(tags: ["kept", "refused", "removed"]) == ["the set has refused", "the set has removed"])
        #expect(faults(note: nil) == ["the note is gone"])
        #expect(faults(note: "first") == ["the note is older than second"])
        #expect(faults(note: "refused") == ["nobody wrote refused"])
        #expect(faults(history: ["second"]) == ["the history lacks first"])
    }
}
