import Keys
import Testing
import Transport

@testable import Cluster

@Suite("Changes of keys")
struct KeyRolloutTests {
    private let keys: [ClusterKey]
    private let names: [KeyName]

    init() throws {
        keys = try (0...8).map { try ClusterKey(Array(repeating: $0, count: 32)) }
        names = keys.map(KeyName.init(of:))
    }

    @Test("A member that is down holds up remove alone; a running member without the key holds up use")
    func refusals() throws {
        var scene = Scene(Keyring(key: keys[0]), seed: 1)
        scene.down = [2]
        #expect(try scene.run(.add(keys[1])) == ["2"])
        #expect(try scene.run(.use(names[1])) == ["2"])
        #expect(scene.refusal(of: .remove(names[0])) == "2 is down, and may still need the key")
        scene.down = []
        #expect(scene.refusal(of: .use(names[1])) == "2 lacks the key")
        #expect(scene.refusal(of: .remove(names[0])) == "2 still seals with the key")
        #expect(scene.refusal(of: .remove(names[2])) == "no member that answers has the key \(names[2])")
        #expect(throws: KeyRollout.Refusal.self) { try scene.run(.remove(names[1]), isForced: true) }
        #expect(try scene.run(.remove(names[0]), isForced: true) == ["2"])
        #expect(scene.holders.map(\.ring.names) == [[names[1]], [names[1]], [names[0]]])
    }

    @Test("A node that accepts clear messages neither takes a change nor passes a key on")
    func clear() throws {
        let ring = try #require(Keyring([.sealed(keys[0]), .clear, .sealed(keys[1])]))
        var holder = KeyHolder(ring, ticket: 0)
        for change in [KeyChange.add(keys[2]), .use(names[1]), .use(.clear), .remove(names[1]), .remove(.clear)] {
            #expect(holder.take(.change(change, ticket: 0)).objection == .acceptsClear)
        }
        var scene = Scene(Keyring(key: keys[0]), seed: 1)
        scene.holders[0] = holder
        #expect(throws: KeyRollout.Refusal.self) { try scene.run(.add(keys[2]), isForced: true) }
        #expect(scene.holders.map(\.ring.names) == [ring.names, [names[0]], [names[0]]])
    }

    @Test("A ring takes eight keys, and a transport without a keyring keeps its one key")
    func limits() {
        var holder = KeyHolder(Keyring(key: keys[0]), ticket: 0)
        let objections = keys.map { holder.take(.change(.add($0), ticket: 0)).objection }
        #expect(objections == Array(repeating: nil, count: 8) + [.noRoom])
        holder = KeyHolder(Keyring(key: keys[0]), ticket: 0, isFixed: true)
        #expect(holder.take(.change(.add(keys[1]), ticket: 0)).objection == .fixedKey)
    }

    @Test("Rival changes with lost messages, restarts and members that are down cut no member off")
    func interleavings() throws {
        var changeCount = 0
        for seed in UInt64(0)..<60 {
            var scene = Scene(Keyring(key: keys[0]), seed: seed)
            for _ in 0..<15 {
                scene.down = scene.draw(6) == 0 ? [scene.draw(3)] : []
                let key = scene.draw(3)
                _ = try? scene.run(.add(keys[key]), at: scene.runningNode())
                let rivals = [.use(names[key]), .remove(names[key]), KeyChange.remove(names[scene.draw(3)])]
                changeCount += try scene.race(rivals + [.add(keys[scene.draw(3)])], "seed \(seed)")
            }
            // The operator can always bring all nodes to one key.
            scene.down = []
            for node in 0..<3 { _ = try scene.run(.add(keys[3]), at: node) }
            for node in 0..<3 { _ = try scene.run(.use(names[3]), at: node, isForced: true) }
            for name in names.prefix(3) { _ = try? scene.run(.remove(name)) }
            #expect(scene.holders.allSatisfy { $0.ring.names == [names[3]] }, "seed \(seed)")
        }
        #expect(changeCount > 500)
    }
}

/// Three nodes. A node reaches another one if it has the sealing key of that node.
private struct Scene {
    private struct Run {
        var rollout: KeyRollout
        let node: Int
        var unsent: [(index: Int, request: KeyRequest)]
        var outcomes: [Int: KeyMember.Outcome] = [:]
    }

    var holders: [KeyHolder]
    var down: Set<Int> = []
    private var generator: SeededGenerator

    init(_ ring: Keyring, seed: UInt64) {
        holders = Array(repeating: KeyHolder(ring, ticket: 0), count: 3)
        generator = SeededGenerator(seed: seed)
    }

    mutating func draw(_ bound: Int) -> Int { Int(generator.next() % UInt64(bound)) }

    mutating func runningNode() -> Int {
        let running = holders.indices.filter { !down.contains($0) }
        return running[draw(running.count)]
    }

    /// Runs one change without faults. Returns the members that have not followed.
    mutating func run(_ change: KeyChange, at node: Int = 0, isForced: Bool = false) throws -> [String] {
        var run = begin(change, at: node, isForced: isForced)
        while !run.rollout.isDone { try step(&run, hasFaults: false) }
        return run.rollout.members.filter { !run.rollout.hasFollowed($0) }.map(\.name)
    }

    mutating func refusal(of change: KeyChange) -> String? {
        do { _ = try run(change) } catch { return (error as? KeyRollout.Refusal)?.reason }
        return nil
    }

    /// Runs changes at once, and checks that every node still reaches the nodes that it has reached. Only a node that
    /// is down may lose others. Returns the number of steps that have changed a ring.
    mutating func race(_ changes: [KeyChange], _ comment: Comment) throws -> Int {
        var runs = changes.map { change in
            let node = runningNode()
            return begin(change, at: node, isForced: false)
        }
        var (changeCount, turn) = (0, 0)
        while !runs.isEmpty {
            if turn >= runs.count || draw(5) == 0 { turn = draw(runs.count) }
            let before = self
            try? step(&runs[turn], hasFaults: true)
            runs.removeAll { $0.rollout.isDone }
            guard holders.map(\.ring) != before.holders.map(\.ring) else { continue }
            changeCount += 1
            for node in holders.indices where !down.contains(node) {
                let lost = holders.indices.filter { before.reaches(node, $0) && !reaches(node, $0) }
                try #require(lost.isEmpty, comment)
            }
        }
        return changeCount
    }

    private func reaches(_ node: Int, _ other: Int) -> Bool {
        holders[node].ring.entries.contains(holders[other].ring.first)
    }

    private func begin(_ change: KeyChange, at node: Int, isForced: Bool) -> Run {
        let members = holders.indices.map { (node + $0) % holders.count }.map {
            KeyMember(name: "\($0)", address: nil, isLiving: !down.contains($0))
        }
        let rollout = KeyRollout(change, on: members, isForced: isForced)
        return Run(rollout: rollout, node: node, unsent: rollout.requests)
    }

    /// Delivers one request, or ends the round.
    private mutating func step(_ run: inout Run, hasFaults: Bool) throws {
        guard !run.unsent.isEmpty else {
            try run.rollout.take(run.outcomes)
            (run.unsent, run.outcomes) = (run.rollout.requests, [:])
            return
        }
        let (index, request) = run.unsent.remove(at: draw(run.unsent.count))
        let other = (run.node + index) % holders.count
        let faults = (0..<4).map { _ in hasFaults && draw(50) == 0 }
        let (isRestarted, isRequestLost, isAnswerLost, isRepeated) = (faults[0], faults[1], faults[2], faults[3])
        if isRestarted { holders[other] = KeyHolder(holders[other].ring, ticket: generator.next()) }
        guard !down.contains(other), !isRequestLost else { return }
        let outcome: KeyMember.Outcome = reaches(run.node, other) ? .answered(holders[other].take(request)) : .otherKey
        if !isAnswerLost { run.outcomes[index] = outcome }
        if isRepeated { run.unsent.append((index, request)) }
    }
}

extension KeyHolder {
    fileprivate init(_ ring: Keyring, ticket: UInt64, isFixed: Bool = false) {
        var configuration = KeyConfiguration(configured: ring, firstTicket: ticket)
        configuration.isFixed = isFixed
        self.init(configuration)
    }
}
