@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

@Suite("The versions that replicas were seen to speak")
struct SeenVersionsTests {
    private let seen = SeenVersions([NodeID(1): 5, NodeID(2): 5])

    @Test("On disk they begin with the byte of release 0.5.0, which can stand alone")
    func stored() throws {
        var state = GCState()
        state.versions = seen
        var read = GCState()
        try read.decode(.absences, from: state.stored(.absences))
        #expect(read == state && state.stored(.absences).starts(with: [0, 0, 5]))
        try read.decode(.absences, from: [0, 0, 4])
        #expect(read.commonVersion == 4 && read.versions.version(of: NodeID(2)) == 4)
    }

    @Test("Version 5 is not assumed of a replica that has joined since")
    func newReplica() {
        #expect(seen.version(of: NodeID(2)) == 5 && seen.version(of: NodeID(3)) == 4)
    }

    @Test(
        "A heartbeat vouches for version 5 only in that version, and for the same replicas",
        arguments: [4, 5] as [UInt8])
    func claim(spoken: UInt8) throws {
        let summary = TreeSummary(root: 0, count: 0)
        let sent = ReplicationMessage.Heartbeat(
            stream: StreamID(origin: NodeID(2), start: 1), head: 0, summary: summary, isReady: true, isSynced: true,
            versionClaim: seen.common)
        let bytes: [UInt8] = ReplicationMessage.encode(sent, version: spoken)
        var report = PeerReport()
        if case .heartbeat(let heartbeat) = try ReplicationMessage.decode(bytes[...], speaking: 1...spoken) {
            report.note(heartbeat, own: summary, isUpToDate: true, at: .zero)
        }
        #expect(report.commonVersion(ofReplicas: seen.common.replicaSum) == (spoken == 5 ? 5 : 0))
        #expect(report.commonVersion(ofReplicas: 7) == 0)
    }
}
