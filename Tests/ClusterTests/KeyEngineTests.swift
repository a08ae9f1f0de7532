import Keys
import Testing
import Transport

@testable import ACSCluster
@testable import ACSMembership

@Suite("The key engine")
struct KeyEngineTests {
    private let keys: [ClusterKey]
    private let names: [KeyName]

    init() throws {
        keys = try (0...8).map { try ClusterKey(Array(repeating: $0, count: 32)) }
        names = keys.map(KeyName.init(of:))
    }

    @Test("A change reaches the transport only after it is saved", arguments: [true, false])
    func saving(isSaved: Bool) throws {
        var node = try TestedCore(keys: KeyConfiguration(configured: Keyring(key: keys[0])))
        node.feed(.begin(seeds: [], knownMembers: []))
        check(node.feed(.rollKeys(.add(keys[1]), isForced: false)).rings.isEmpty)
        #expect(node.effects.contains { if case .saveKeys = $0 { true } else { false } })
        let expected = Array(names.prefix(isSaved ? 2 : 1))
        check(node.feed(.keysSaved(isDone: isSaved)).rings == (isSaved ? [expected] : []))
        check(try node.effects.rolled().reason == (isSaved ? nil : "node-1 cannot write its keyring file"))
        check(try node.feed(.rollKeys(nil, isForced: false)).rolled().get().members[0].answer?.names == expected)
    }

    @Test("A node that accepts clear messages neither lists its keys for Serf nor passes the request on")
    func serfInClear() throws {
        let ring = try #require(Keyring([.sealed(keys[0]), .clear]))
        var engine = KeyEngine(KeyConfiguration(configured: ring), name: "a")
        let query = SerfQuery(time: 1, id: 1, address: peerAddress, sourceNode: "", name: "")
        engine.note(.serf(.keysAsked(SerfKeyRequest(action: .list, query: query))))
        if case .serf(.refuse)? = engine.nextEffect(at: .zero) { return }
        Issue.record("the node has answered")
    }
}

extension [NodeCore.Effect] {
    fileprivate var rings: [[KeyName]] { compactMap { if case .setKeys(let ring) = $0 { ring.names } else { nil } } }

    fileprivate func rolled() throws -> Result<KeyRollout, KeyRollout.Refusal> {
        try #require(compactMap { if case .keysRolled(let end) = $0 { end } else { nil } }.first)
    }
}

extension Result<KeyRollout, KeyRollout.Refusal> {
    fileprivate var reason: String? { if case .failure(let refusal) = self { refusal.reason } else { nil } }
}
