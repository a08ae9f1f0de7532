@testable import ACSReplicatedData
import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Heartbeats for new peers")
struct GreetingTests {
    @Test("A new peer causes a heartbeat, and its first heartbeat another, except in a rush", arguments: [false, true])
    func greets(isInRush: Bool) {
        var engine = TestedEngine(nodeID: NodeID(1))
        _ = engine.open(isSynced: true, at: .zero)
        var effects = engine.engine.setPeers([peer(2)], isInRush: isInRush, at: milliseconds(100))
        effects += engine.receive([heartbeat(from: 2, head: 0, root: 0)], at: milliseconds(110))
        effects += engine.advance(to: milliseconds(200))
        #expect(effects.count { if case .heartbeat = $0 { true } else { false } } == (isInRush ? 0 : 2))
    }
}
