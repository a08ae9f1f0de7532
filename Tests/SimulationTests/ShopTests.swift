@testable import ACSSimulation
import Testing

@Suite("An office, and shops that take turns")
struct ShopTests {
    @Test(
        "Four weeks with a new disk, a restore and an eviction miss no goal",
        arguments: zip([TransportKind.udp, .zmq], [StoreKind.memory, .sqlite]))
    func fourWeeks(transport: TransportKind, store: StoreKind) throws {
        var options = WorldOptions()
        options.transport = transport
        options.store = store
        let study = ShopStudy(options, seed: 1)
        for _ in 1...28 { study.runDay() }
        study.finish()
        #expect(study.report.misses.isEmpty, "\(study.report.misses)")
        let last: ShopReport.Night = try #require(study.report.nights.last)
        #expect(last.writeCount > 1_000)
        // Without sweeps there are about 90 expired sessions and 900 shares, and the set only grows.
        #expect(last.expiredCount < 45)
        // A round takes longer on days on which a link is down. Without rounds, there are over 1,000 tombstones by then.
        #expect(study.report.nights.suffix(14).contains { $0.overdueCount < 10 } && last.tombstoneCount < 600)
        let elements: [Int] = study.report.nights.map { $0.elementCount }
        #expect(elements != elements.sorted())
        #expect(last.shareCount < 120 + 33 * 7)
    }

    @Test("The office is not synced if a comparison counts only while its peer runs")
    func withoutComparisons() {
        var options = WorldOptions()
        options.without = [.comparedUntil]
        let study = ShopStudy(options, seed: 1)
        study.runDay()
        #expect(study.report.misses == ["days on which the office was not synced: 1"])
    }

    @Test("The ledger lets a sale go only with the disk that had not delivered it", arguments: [Int64(0), 5, 12, 17])
    func sales(total: Int64) {
        var ledger = ShopLedger()
        ledger.add(acknowledged(.sale(product: 0, amount: 5)))
        ledger.noteDelivery(from: 1, through: 1)
        ledger.add(acknowledged(.sale(product: 0, amount: 7)))
        ledger.noteLostDisk(of: 1)
        ledger.noteDelivery(from: 1, through: 1)
        let faults: [String] = ledger.judge(total: total, of: 0)
        #expect(faults.isEmpty == [5, 12].contains(total))
        let later: [String] = ledger.judge(total: total + 1, of: 0)
        #expect(later.count == 1)
    }

    @Test("The ledger notices a swept renewal, and a deleted or expired value that is back")
    func values() {
        var ledger = ShopLedger()
        for name in ["deleted", "expired", "renewed"] { ledger.add(acknowledged(.value(name, until: 10))) }
        ledger.add(acknowledged(.value("deleted", until: .min)))
        ledger.add(acknowledged(.value("renewed", until: 30)))
        ledger.noteDelivery(from: 1, through: 1)
        let faults: [String] = ledger.judge(visible: ["deleted", "expired"], at: 20)
        #expect(faults == ["deleted is back", "expired is back", "renewed is lost"])
    }

    private func acknowledged(_ claim: ShopLedger.Claim) -> ShopLedger.Entry {
        let entry = ShopLedger.Entry([claim], site: 1, day: 1)
        entry.isPromised = true
        return entry
    }
}
