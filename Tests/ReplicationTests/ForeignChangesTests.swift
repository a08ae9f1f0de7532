@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Changes of another cluster")
struct ForeignChangesTests {
    private static let own = ClusterIdentity(madeAt: 1, key0: 1, key1: 2)
    private static let other = ClusterIdentity(madeAt: 1, key0: 3, key1: 4)

    /// Whether node 2, a node of `cluster` that knows node 1, merges changes of `sender` that carry `mark`.
    private func merges(_ mark: ClusterHash, from sender: UInt64, as cluster: ClusterIdentity) -> Bool {
        var engine = readyEngine(node: 2, peers: [1])
        engine.engine.enter(cluster, at: .zero)
        let stream = StreamID(origin: NodeID(sender), start: 1)
        let message =
            ReplicationMessage.changesHeader(stream: stream, sequence: 1, cluster: mark) + RowCodec.encode(row("k"))
        let arrival = Arrival(message: message, sender: address(sender), delivery: .broadcast(reachedEveryone: true))
        let effects = engine.receive([arrival], at: .zero)
        let isMerged = effects.contains { if case .merge = $0 { true } else { false } }
        #expect(engine.stats.foreignMessages == (isMerged ? 0 : 1))
        return isMerged
    }

    @Test("a founded cluster does not merge them, from any sender")
    func founded() {
        for sender in [1, 9] as [UInt64] {
            #expect(!merges(Self.other.founded.shortHash, from: sender, as: Self.own.founded))
            #expect(merges(Self.own.founded.shortHash, from: sender, as: Self.own.founded))
        }
    }

    @Test(
        "a cluster that is not founded merges them from members only: others may be recorded, or meant for another node"
    )
    func begun() {
        #expect(!merges(Self.other.founded.shortHash, from: 9, as: Self.own))
        #expect(merges(Self.other.founded.shortHash, from: 1, as: Self.own))
        #expect(merges(Self.own.founded.shortHash, from: 9, as: Self.own))
        #expect(merges(Self.other.shortHash, from: 9, as: Self.own))
    }
}
