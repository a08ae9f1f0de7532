@testable import ACSReplicatedData
import Testing
import Transport

@Suite("The names of former replicas")
struct FormerNameTests {
    private let farm = NodeID(1)

    private func roster(name: String = "farm", _ change: (inout Roster) -> Void = { _ in }) -> Roster {
        var roster = Roster()
        roster.admit(Roster.Replica(nodeID: farm, name: name))
        change(&roster)
        return roster
    }

    @Test("A name travels with the entry, and does not change its kind", arguments: [".", "?", "!", "farm"])
    func kinds(name: String) throws {
        for isRetired in [false, true] {
            var state = GCState()
            state.roster = roster(name: name) { isRetired ? $0.retire(farm) : $0.evict(farm) }
            var other = GCState()
            try other.decode(.roster, from: state.encoded(.roster))
            #expect(other.name(of: farm) == name && other.roster.replicas.isEmpty)
            #expect(other.roster.isEvicted(farm) == !isRetired && !other.roster.isOutUnproven(farm))
        }
    }

    @Test("A farewell beats an eviction, and an eviction without a proof beats both")
    func order() {
        var joined: Roster = roster(name: "z") { $0.evict(farm) }
        joined.join(roster(name: "a") { $0.retire(farm) })
        #expect(!joined.isEvicted(farm))
        joined.join(roster { $0.evict(farm, isUnproven: true) })
        #expect(joined.isOutUnproven(farm))
    }

    @Test("A name that the roster loses is stored, and is not sent")
    func kept() throws {
        var state = GCState()
        state.roster = roster { $0.evict(farm, isUnproven: true) }
        let sent: [UInt8] = state.encoded(.roster)
        state.keptNames.keep(from: roster(), lostIn: state.roster)
        var read = GCState()
        try read.decode(.roster, from: state.stored(.roster))
        #expect(read.name(of: farm) == "farm" && state.encoded(.roster) == sent)
    }

    @Test("Long names of former replicas do not fill the roster")
    func room() {
        var roster = Roster()
        for number in UInt64(1)...4_000 {
            roster.admit(Roster.Replica(nodeID: NodeID(number), name: String(repeating: "x", count: 128)))
            roster.retire(NodeID(number))
        }
        #expect(!roster.isFull && roster.replicas.isEmpty && !roster.hasEvictedReplicas)
    }
}
