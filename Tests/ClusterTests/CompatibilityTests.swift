@testable import ACSCluster
import ACSMembership
import ACSReplication
import Testing
import Transport

@Suite("Which members replicate with this node")
struct CompatibilityTests {
    @Test(
        "A member's tags decide",
        arguments: [
            ("5-5", "0.8.0", .compatible), ("4-5", "0.8.0", .compatible), ("5-6", "0.10.1", .compatible),
            ("5-5", nil, .compatible), ("4-5", "0.7.0", .outdated), ("5-5", "0.6.0", .outdated),
            ("1-4", "0.5.0", .outdated), (nil, nil, .outdated), ("6-7", "1.0.0", .later), ("5", nil, nil),
            ("6-5", nil, nil), ("5-256", nil, nil), ("1-5-7", nil, nil), ("", nil, nil),
        ] as [(String?, String?, ReplicationPeer.Compatibility?)])
    func tags(versions: String?, release: String?, expected: ReplicationPeer.Compatibility?) {
        var tags = MemberTags.node
        tags.values[MemberTags.Key.replication] = versions
        tags.values[MemberTags.Key.version] = release
        #expect(tags.compatibility == expected)
    }
}
