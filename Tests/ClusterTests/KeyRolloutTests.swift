import Keys
import Testing

@testable import ACSCluster

/// Rival commands and faults are left to the simulator.
@Suite("Changes of keys")
struct KeyRolloutTests {
    private let keys: [ClusterKey]
    private let names: [KeyName]

    init() throws {
        keys = try (0...8).map { try ClusterKey(Array(repeating: $0, count: 32)) }
        names = keys.map(KeyName.init(of:))
    }

    @Test("A member that is down holds up remove alone; a running member without the key holds up use")
    func refusals() {
        var holders = Array(repeating: KeyHolder(Keyring(key: keys[0])), count: 3)
        #expect(holders.roll(.add(keys[1]), down: 2) == "without 2")
        #expect(holders.roll(.use(names[1]), down: 2) == "without 2")
        #expect(holders.roll(.remove(names[0]), down: 2) == "2 is down, and may still need the key")
        #expect(holders.roll(.use(names[1])) == "2 lacks the key")
        #expect(holders.roll(.remove(names[0])) == "2 still encrypts with the key")
        #expect(holders.roll(.remove(names[2])) == "no member that answers has the key \(names[2])")
        #expect(holders.roll(.remove(names[1]), isForced: true) == "0 still encrypts with the key")
        #expect(holders.roll(.remove(names[0]), isForced: true) == "without 2")
        #expect(holders.map(\.ring.names) == [[names[1]], [names[1]], [names[0]]])
    }

    @Test("A node that accepts clear messages neither takes a change nor passes a key on")
    func clear() throws {
        let ring = try #require(Keyring([.sealed(keys[0]), .clear, .sealed(keys[1])]))
        var holders = [KeyHolder(ring), KeyHolder(Keyring(key: keys[0]))]
        for change in [KeyChange.add(keys[2]), .use(names[1]), .use(.clear), .remove(names[1]), .remove(.clear)] {
            #expect(holders[0].take(.change(change, ticket: 0)).objection == .acceptsClear)
        }
        #expect(holders.roll(.add(keys[2]), isForced: true) == "0 \(KeyAnswer.Objection.acceptsClear)")
        #expect(holders.map(\.ring.names) == [ring.names, [names[0]]])
    }

    @Test("A ring takes eight keys, and a transport without a keyring keeps its one key")
    func limits() {
        var holder = KeyHolder(Keyring(key: keys[0]))
        let objections = keys.map { holder.take(.change(.add($0), ticket: 0)).objection }
        #expect(objections == Array(repeating: nil, count: 8) + [.noRoom])
        holder = KeyHolder(Keyring(key: keys[0]), isFixed: true)
        #expect(holder.take(.change(.add(keys[1]), ticket: 0)).objection == .fixedKey)
    }

    @Test("A rollout is refused if a rival has claimed a member between its claim and its look")
    func overtaken() {
        var holders = Array(repeating: KeyHolder(Keyring(key: keys[0])), count: 2)
        let end = holders.roll(.use(names[0])) { _ = $0[1].take(.claim) }
        #expect(end == "1 was restarted, or takes part in another change; try again")
    }
}

extension [KeyHolder] {
    /// Leads a change on the first holder. Returns the reason of a refusal, or the members that have not followed.
    fileprivate mutating func roll(
        _ change: KeyChange, down: Int? = nil, isForced: Bool = false, afterRound: (inout Self) -> Void = { _ in }
    ) -> String {
        let members = indices.map { KeyMember(name: "\($0)", address: nil, isLiving: $0 != down) }
        var rollout = KeyRollout(change, on: members, isForced: isForced)
        while !rollout.isDone {
            var outcomes: [Int: KeyMember.Outcome] = [:]
            for (index, request) in rollout.requests where index != down {
                outcomes[index] = .answered(self[index].take(request))
            }
            do { try rollout.take(outcomes) } catch { return error.reason }
            afterRound(&self)
        }
        return "without " + rollout.members.filter { !rollout.hasFollowed($0) }.map(\.name).joined(separator: ", ")
    }
}

extension KeyHolder {
    fileprivate init(_ ring: Keyring, isFixed: Bool = false) {
        var configuration = KeyConfiguration(configured: ring)
        configuration.isFixed = isFixed
        self.init(configuration)
    }
}
