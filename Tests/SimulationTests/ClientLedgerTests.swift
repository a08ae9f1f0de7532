import ACSReplicatedData
@testable import ACSSimulation
import Foundation
import Testing
import Transport

/// The ledger judges all other simulations. It must notice each kind of fault, and must not report what is allowed.
@Suite("Ledger of clients")
struct ClientLedgerTests {
    private let writer = NodeID(1)

    private func stamp(_ time: UInt64, _ origin: UInt64 = 1) -> Stamp {
        Stamp(time: HybridTime(milliseconds: Int64(time)), origin: NodeID(origin))
    }

    private func created(_ time: UInt64, text: String = "a") -> Row {
        .created(key: "k", text: ByteString(text), atMilliseconds: Int64(time), stamp: stamp(time))
    }

    private func replica(_ rows: Row...) -> MemoryReplica {
        var replica = MemoryReplica(nodeID: writer)
        _ = replica.merge(rows.map { EncodedRow($0) }, at: WallReading(milliseconds: .max))
        return replica
    }

    private func faults(_ ledger: ClientLedger, _ replica: MemoryReplica) -> [Violation.Checker] {
        ledger.faults(of: replica).map(\.checker)
    }

    @Test("A write that is there, or replaced by a later one, is no fault")
    func allowed() {
        var ledger = ClientLedger()
        ledger.committed(created(1), isAcknowledged: true)
        #expect(faults(ledger, replica(created(1))).isEmpty)
        var edited = created(1)
        edited.text = Register("later", stamp(5, 2))
        ledger.committed(edited, isAcknowledged: true)
        #expect(faults(ledger, replica(edited)).isEmpty)
        let deleted = edited.deleted(at: stamp(9))
        ledger.committed(deleted, isAcknowledged: true)
        #expect(faults(ledger, replica(deleted)).isEmpty)
        // Committed but not acknowledged: the write may be there or not.
        ledger.committed(created(11), isAcknowledged: false)
        #expect(faults(ledger, replica(deleted)).isEmpty)
        #expect(faults(ledger, replica(created(11))).isEmpty)
    }

    @Test("An acknowledged create, edit or tick that is missing is a lost write")
    func lost() {
        var ledger = ClientLedger()
        ledger.committed(created(1), isAcknowledged: true)
        #expect(faults(ledger, replica()) == [.lostWrite])
        var edited = created(1)
        edited.text = Register("later", stamp(5))
        ledger.committed(edited, isAcknowledged: true)
        #expect(faults(ledger, replica(created(1))) == [.lostWrite])
        var ticked = edited
        ticked.completed = Register(true, stamp(6))
        ledger.committed(ticked, isAcknowledged: true)
        #expect(faults(ledger, replica(edited)) == [.lostWrite])
        #expect(faults(ledger, replica(ticked)).isEmpty)
    }

    @Test("An edit goes with its todo, and is a resurrection in a later one")
    func lateEdit() {
        var ledger = ClientLedger()
        var late = created(1)
        late.text = Register("late", stamp(8, 2))
        for row in [created(1), created(1).deleted(at: stamp(2)), created(3), late] {
            ledger.committed(row, isAcknowledged: true)
        }
        #expect(faults(ledger, replica(created(3))).isEmpty)
        #expect(faults(ledger, replica(created(3).takingFields(of: late, from: .zero))) == [.resurrection])
    }

    @Test("A todo that is there although its delete was acknowledged is a resurrection")
    func resurrected() {
        var ledger = ClientLedger()
        ledger.committed(created(1), isAcknowledged: true)
        ledger.committed(created(1).deleted(at: stamp(2)), isAcknowledged: true)
        #expect(faults(ledger, replica(created(1))) == [.resurrection])
        ledger.committed(created(3), isAcknowledged: true)
        #expect(faults(ledger, replica(created(3))).isEmpty)
    }

    @Test("A key, a value or a stamp that no client wrote is an invented write")
    func invented() {
        var ledger = ClientLedger()
        ledger.committed(created(1), isAcknowledged: true)
        #expect(faults(ledger, replica(created(1, text: "b"))) == [.inventedWrite])
        var ticked = created(1)
        ticked.completed = Register(true, stamp(4))
        #expect(faults(ledger, replica(ticked)) == [.inventedWrite])
        let other = Row.created(key: "other", text: "a", atMilliseconds: 1, stamp: stamp(1))
        #expect(faults(ledger, replica(created(1), other)) == [.inventedWrite])
    }

    @Test("Writes that only a lost database had may be gone, but not those that another database has")
    func exempt() {
        var ledger = ClientLedger()
        ledger.committed(created(1), isAcknowledged: true)
        var kept = ledger
        var exempted = kept.exempt(replica(created(1)), survivors: [replica(created(1))])
        #expect(exempted.isEmpty && faults(kept, replica()) == [.lostWrite])
        exempted = ledger.exempt(replica(), survivors: [replica()])
        #expect(exempted.isEmpty, "it was lost before")
        exempted = ledger.exempt(replica(created(1)), survivors: [replica()])
        #expect(exempted.count == 1 && faults(ledger, replica()).isEmpty)
    }

    @Test("Each excuse quotes the manual", arguments: Excuse.allCases)
    func quotes(_ excuse: Excuse) throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../..")
        let page = try String(contentsOf: root.appendingPathComponent(excuse.limit.page), encoding: .utf8)
        #expect(page.split(whereSeparator: \.isWhitespace).joined(separator: " ").contains(excuse.limit.words))
    }

    private func span(_ asked: Int, _ answered: Int, isTimely: Bool = true) -> ClientLedger.Span {
        ClientLedger.Span(
            askedAt: .zero + .seconds(asked), answeredAt: .zero + .seconds(answered), isTimely: isTimely)
    }

    @Test("A much later write has the later stamp, if the clocks were right")
    func disorder() {
        for (asked, isTimely, isFault) in [(22, true, true), (20, true, false), (22, false, false)] {
            var ledger = ClientLedger()
            ledger.committed(created(100), span(0, 1), isAcknowledged: true)
            // This write was asked for later, but has an earlier stamp.
            ledger.committed(created(50), span(asked, asked + 1, isTimely: isTimely), isAcknowledged: true)
            #expect(ledger.disorders.isEmpty == !isFault)
        }
        var ledger = ClientLedger()
        ledger.committed(created(50), span(0, 1), isAcknowledged: true)
        ledger.committed(created(100), span(60, 61), isAcknowledged: true)
        #expect(ledger.disorders.isEmpty)
    }

    @Test("A row is lacking if an acknowledged write of it is neither there nor replaced")
    func lacking() {
        var ledger = ClientLedger()
        ledger.committed(created(1), isAcknowledged: false)
        #expect(!ledger.isLacking(created(1), in: nil))
        var edited = created(1)
        edited.text = Register("later", stamp(5))
        ledger.committed(edited, isAcknowledged: true)
        #expect(ledger.isLacking(edited, in: nil) && ledger.isLacking(edited, in: created(1)))
        var later = created(1)
        later.text = Register("latest", stamp(6))
        let ended = created(1).deleted(at: stamp(6))
        for held in [edited, later, ended] { #expect(!ledger.isLacking(edited, in: held)) }
        // The tick was not acknowledged.
        var ticked = edited
        ticked.completed = Register(true, stamp(7))
        ledger.committed(ticked, isAcknowledged: false)
        #expect(!ledger.isLacking(ticked, in: edited))
    }
}

extension ClientLedger {
    fileprivate func isLacking(_ row: Row, in held: Row?) -> Bool {
        isLacking(EncodedRow(row), in: held.map { EncodedRow($0) })
    }

    fileprivate mutating func committed(_ row: Row, isAcknowledged: Bool) {
        committed(row, Span(askedAt: .zero, answeredAt: .zero, isTimely: true), isAcknowledged: isAcknowledged)
    }
}
