@testable import ACSCluster
import ACSMembership
import ACSReplicatedData
import Testing
import Transport

@Suite("The seeds of a node that joins a founded cluster")
struct JoinerSeedsTests {
    @Test("A missing seed counts until the roster has followed the identity")
    func identityFirst() {
        var founding = ClusterFounding(name: "shops", JoinConfiguration(), at: .zero)
        _ = founding.noteChange(to: ClusterIdentity(madeAt: 2, key0: 1, key1: 2))
        _ = founding.noteChange(to: ClusterIdentity(madeAt: 1, key0: 3, key1: 4).founded)
        #expect(founding.dependsOnSeeds(Roster(), hasPeers: true))
        founding.awaitsRoster = false
        #expect(!founding.dependsOnSeeds(Roster(), hasPeers: true))
    }
}
