@testable import ACSMembership
import Testing
import Transport

@Suite("Seeds and the start")
struct SeedJoinerTests {
    /// Ends every try with the result of `outcome`. Returns the instants of the tries, and the start.
    func run(
        _ engine: inout MembershipEngine, first: [Effect], to end: EngineInstant, names: [PeerAddress] = [],
        _ outcome: @escaping (PeerAddress, EngineInstant) -> SeedJoiner.Outcome?
    ) -> (tries: [EngineInstant], start: (decision: StartDecision, at: EngineInstant)?) {
        var tries: [EngineInstant] = []
        var start: (StartDecision, EngineInstant)?
        func respond(_ effect: Effect, _ engine: inout MembershipEngine, _ now: EngineInstant) -> [Effect] {
            switch effect {
            case .emit(.startDecided(let decision)):
                #expect(start == nil, "decided twice")
                start = (decision, now)
                return []
            case .pushPull(let peer, isJoin: true):
                tries.append(now)
                guard let outcome = outcome(peer, now) else { return [] }
                if outcome == .joined {
                    let list = PushPull(
                        isJoin: true, nodes: [PushPullNode(member: alive("b", at: peer), state: .alive)])
                    return engine.merge(list, from: peer, weDialled: true, at: now)
                }
                return engine.pushPullFailed(with: peer, outcome, at: now)
            case .resolveSeed(let seed) where !names.isEmpty:
                return engine.seedResolved(seed, addresses: names, at: now)
            case .resolveSeed, .send, .broadcast, .pushPull, .streamPing, .emit:
                return answering()(effect, &engine, now)
            }
        }
        var pending = first
        while !pending.isEmpty { pending += respond(pending.removeFirst(), &engine, .zero) }
        _ = engine.run(to: end, respond: respond)
        return (tries, start.map { (decision: $0.0, at: $0.1) })
    }

    @Test("A node without seeds, or with only its own address as a seed, is the first at once")
    func noSeeds() {
        var engine = MembershipEngine.alone("a")
        #expect(engine.join(seeds: [], at: .zero) == [.emit(.startDecided(.first))])
        var own = MembershipEngine.alone("a")
        #expect(own.join(seeds: ["10.0.0.1:7946"], at: .zero) == [.emit(.startDecided(.first))])
    }

    @Test(
        "A refusing seed may appear until the timeout, one with another key at any time, another cluster's never",
        arguments: [
            (SeedJoiner.Outcome.refused, [false, true]), (.otherKey, [false, false]), (.otherCluster, [true, true]),
        ])
    func wholeness(outcome: SeedJoiner.Outcome, isWhole: [Bool]) {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.2:7946"], at: .zero)
        var found: [Bool] = []
        for seconds: UInt64 in [9, 11] {
            _ = run(&engine, first: seconds == 9 ? first : [], to: milliseconds(seconds * 1_000)) { _, _ in outcome }
            found.append(engine.isWhole(at: milliseconds(seconds * 1_000)))
        }
        #expect(found == isWhole)
    }

    @Test("A node asks until each seed and known member has answered or was given up once, and names the missing seeds")
    func everyoneAsked() {
        var engine = MembershipEngine.alone("a")
        let known = KnownMember(name: "d", nodeID: nodeID(of: "d"), address: address(of: "d"))
        _ = engine.join(seeds: ["10.0.0.2:7946", "10.0.0.3:7946"], knownMembers: [known], at: .zero)
        #expect(engine.isAsking)
        let list = PushPull(isJoin: true, nodes: [PushPullNode(member: alive("b"), state: .alive)])
        var effects = engine.merge(list, from: address(of: "b"), weDialled: true, at: milliseconds(5))
        effects += engine.pushPullFailed(with: address(of: "c"), .refused, at: milliseconds(6))
        #expect(effects.contains(.emit(.startDecided(.joined))))
        #expect(engine.isAsking)
        _ = engine.pushPullFailed(with: address(of: "d"), .noAnswer, at: milliseconds(900))
        #expect(!engine.isAsking)
        #expect(engine.missingSeeds.map(\.seed) == ["10.0.0.3:7946"] && engine.missingSeeds[0].outcome == .refused)
    }

    @Test("A node with data opens once all its seeds have refused for half a second, and goes on trying them")
    func allRefuse() {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.2:7946", "10.0.0.3:7946"], at: .zero)
        let (tries, start) = run(&engine, first: first, to: milliseconds(60_000)) { _, _ in .refused }
        #expect(start?.decision == .refused)
        #expect(start?.at == milliseconds(500))
        // The tries go on for ever, at most 2.5 s apart, so that clusters merge.
        for (earlier, later) in zip(tries, tries.dropFirst()) { #expect(later - earlier <= .milliseconds(2_500)) }
        #expect(tries.last.map { $0 >= milliseconds(57_500) } == true)
        #expect(tries.count < 90)
    }

    @Test("Back-off begins at 100 ms and doubles, with a quarter of jitter, up to 2 s")
    func backOff() {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.2:7946"], at: .zero)
        let (tries, _) = run(&engine, first: first, to: milliseconds(100_000)) { _, _ in .otherKey }
        let gaps = zip(tries, tries.dropFirst()).map { $1 - $0 }
        for (gap, expected) in zip(gaps, [100, 200, 400, 800, 1_000]) {
            #expect(gap >= .milliseconds(expected * 3 / 4) && gap <= .milliseconds(expected * 5 / 4))
        }
        #expect(gaps.suffix(30).allSatisfy { $0 >= .milliseconds(1_500) && $0 <= .milliseconds(2_500) })
    }

    @Test("One seed that answers is enough, and it is not tried again while it lives")
    func joins() {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.3:7946", "10.0.0.2:7946"], at: .zero)
        let (tries, start) = run(&engine, first: first, to: milliseconds(30_000)) { peer, now in
            peer == address(of: "b") ? (now >= milliseconds(2_000) ? .joined : .noAnswer) : .refused
        }
        #expect(start?.decision == .joined)
        #expect(start.map { $0.at >= milliseconds(2_000) && $0.at <= milliseconds(3_300) } == true)
        #expect(tries.count > 10)
        #expect(engine.status(of: "b") == .alive)
    }

    @Test(
        "A node whose seed is silent or unusable waits until the timeout, then starts alone",
        arguments: [SeedJoiner.Outcome.noAnswer, .otherKey, .otherTransport, .otherVersion, .otherCluster])
    func alone(outcome: SeedJoiner.Outcome) {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.2:7946", "10.0.0.3:7946"], at: .zero)
        let (_, start) = run(&engine, first: first, to: milliseconds(20_000)) { peer, _ in
            peer == address(of: "b") ? outcome : .refused
        }
        #expect(start?.decision == .alone)
        #expect(start?.at == milliseconds(10_000))
    }

    @Test("A try without a reported result ends by itself")
    func lostReports() {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.2:7946"], at: .zero)
        let (tries, start) = run(&engine, first: first, to: milliseconds(65_000)) { _, _ in nil }
        #expect(start?.decision == .alone)
        #expect(tries.count == 3)
    }

    @Test("A node that is reached by its seed first counts as joined")
    func reachedBySeed() throws {
        var engine = MembershipEngine.alone("a")
        _ = engine.join(seeds: ["10.0.0.2:7946"], at: .zero)
        _ = engine.pushPullFailed(with: address(of: "b"), .refused, at: .zero)
        let list = PushPull(isJoin: true, nodes: [PushPullNode(member: alive("b"), state: .alive)])
        let effects = engine.merge(
            list, from: address(of: "b").with(port: 4_000), weDialled: false, at: milliseconds(50)
        )
        let ping = try #require(effects.pings.first)
        let confirmed = engine.receive(.ack(AckBody(sequence: ping.body.sequence)), from: ping.to, at: milliseconds(51))
        #expect(confirmed.events.last == .startDecided(.joined))
    }

    @Test("A node that is reached by a member counts as joined, even if all of its seeds refuse")
    func reachedByMember() throws {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.9:7946"], at: .zero)
        // The node hears of "b" at 400 ms. At 500 ms, when the seed has refused for long enough, "b" is still being
        // pinged.
        _ = run(&engine, first: first, to: milliseconds(400)) { _, _ in .refused }
        let list = PushPull(isJoin: true, nodes: [PushPullNode(member: alive("b"), state: .alive)])
        let heard = engine.merge(
            list, from: address(of: "b").with(port: 4_000), weDialled: false, at: milliseconds(400)
        )
        let ping = try #require(heard.pings.first)
        let (_, early) = run(&engine, first: [], to: milliseconds(800)) { _, _ in .refused }
        #expect(early == nil)
        let confirmed = engine.receive(
            .ack(AckBody(sequence: ping.body.sequence)), from: ping.to, at: milliseconds(800))
        #expect(confirmed.events.last == .startDecided(.joined))
    }

    @Test("Only a node that knows no living member dials the peers that ping it, at most four times a second")
    func asksWhoProbes() throws {
        var engine = MembershipEngine.alone("a")
        _ = engine.join(seeds: ["10.0.0.9:7946"], at: .zero)
        let ping = MembershipMessage.ping(PingBody(sequence: 1, node: "a"))
        let dial = MembershipEngine.Effect.pushPull(with: address(of: "b"), isJoin: true)
        var dials = 0
        for tick: UInt64 in 0..<100 {
            let now = milliseconds(tick * 10)
            dials += engine.receive(ping, from: address(of: "b"), at: now).count { $0 == dial }
            dials += engine.advance(to: now).count { $0 == dial }
        }
        #expect(dials == 4)
        let ownAddress = engine.receive(ping, from: engine.local.address, at: milliseconds(1_200))
        #expect(!ownAddress.contains { if case .pushPull = $0 { true } else { false } })
        var joined = MembershipEngine.joined(["c"], seed: 1)
        let effects = joined.receive(
            .ping(PingBody(sequence: 1, node: joined.local.name)), from: address(of: "b"), at: milliseconds(10))
        #expect(!effects.contains(dial))
    }

    @Test("Host names are resolved for each try, and own addresses among the results are left out")
    func hostNames() {
        var engine = MembershipEngine.alone("a")
        #expect(engine.join(seeds: ["cluster:7946"], at: .zero) == [.resolveSeed("cluster:7946")])
        let effects = engine.seedResolved(
            "cluster:7946", addresses: [address(of: "a"), address(of: "c"), address(of: "b"), address(of: "c")],
            at: .zero)
        #expect(
            effects == [
                .pushPull(with: address(of: "c"), isJoin: true), .pushPull(with: address(of: "b"), isJoin: true),
            ])
        #expect(engine.seedResolved("cluster:7946", addresses: [address(9)], at: .zero).isEmpty)
        #expect(engine.pushPullFailed(with: address(of: "c"), .refused, at: .zero).isEmpty)
        #expect(engine.pushPullFailed(with: address(of: "b"), .refused, at: .zero).isEmpty)
        let trace = engine.run(to: milliseconds(126))
        #expect(trace.contains { $0.effect == .resolveSeed("cluster:7946") })
    }

    @Test("An address of a host name is tried for ever, even if members live at its other addresses")
    func someOfAName() {
        var engine = MembershipEngine.alone("a")
        let (b, c) = (address(of: "b"), address(of: "c"))
        var tries: [EngineInstant] = []
        let first = engine.join(seeds: ["cluster:7946"], at: .zero)
        _ = run(&engine, first: first, to: milliseconds(600_000), names: [b, c]) { peer, now in
            if peer == c { tries.append(now) }
            return peer == b ? .joined : .noAnswer
        }
        #expect(engine.status(of: "b") == .alive)
        // Every 10 s, give or take a quarter.
        #expect((45...85).contains(tries.count), "\(tries.count) tries")
        #expect(tries.last.map { $0 > milliseconds(580_000) } == true)
    }

    @Test(
        "A node without data waits for each refusing address of a name, even if another address answers",
        arguments: [true, false])
    func waitsForAllOfAName(comes: Bool) {
        var engine = MembershipEngine.alone("a")
        let (b, c) = (address(of: "b"), address(of: "c"))
        var tries: [EngineInstant] = []
        var pending = engine.join(seeds: ["cluster:7946"], hasData: false, at: .zero)
        func respond(_ effect: Effect, _ engine: inout MembershipEngine, _ now: EngineInstant) -> [Effect] {
            switch effect {
            case .resolveSeed(let seed): return engine.seedResolved(seed, addresses: [b, c], at: now)
            case .pushPull(let peer, isJoin: true):
                if peer == c {
                    tries.append(now)
                    guard comes && now >= milliseconds(5_000) else {
                        return engine.pushPullFailed(with: c, .refused, at: now)
                    }
                }
                let name = peer == b ? "b" : "c"
                let list = PushPull(isJoin: true, nodes: [PushPullNode(member: alive(name, at: peer), state: .alive)])
                return engine.merge(list, from: peer, weDialled: true, at: now)
            case .send, .broadcast, .pushPull, .streamPing, .emit: return answering()(effect, &engine, now)
            }
        }
        while !pending.isEmpty { pending += respond(pending.removeFirst(), &engine, .zero) }
        _ = engine.run(to: milliseconds(4_000), respond: respond)
        #expect(engine.status(of: "b") == .alive)
        #expect(engine.missingSeeds.map(\.outcome) == [.refused])
        // It is asked as often as a seed of its own would be.
        #expect(tries.count >= 3, "\(tries)")
        _ = engine.run(to: milliseconds(20_000), respond: respond)
        #expect(engine.missingSeeds.isEmpty == comes)
    }

    @Test("A refusing address is waited for even if the name service leaves it out meanwhile")
    func forgetfulNameService() {
        let (b, c) = (address(of: "b"), address(of: "c"))
        #expect(missesSeed(refusing: [c]) { $0 == .zero ? [b, c] : [b] })
    }

    @Test("If a host has both versions of IP and listens on one, its other address is not waited for")
    func dualStack() throws {
        let b = address(of: "b")
        let sixth = try #require(PeerAddress("[fd00::2]:7946"))
        #expect(!missesSeed(refusing: [sixth]) { _ in [b, sixth] })
        // Another host of that version may still come.
        let c = address(of: "c")
        #expect(missesSeed(refusing: [sixth, c]) { _ in [b, c, sixth] })
    }

    /// Whether a node without data still misses its seed after 9 s. Its only seed is a host name, and all addresses but `refusing`
    /// answer.
    private func missesSeed(
        refusing: Set<PeerAddress>, _ resolve: @escaping (EngineInstant) -> [PeerAddress]
    ) -> Bool {
        var engine = MembershipEngine.alone("a")
        func respond(_ effect: Effect, _ engine: inout MembershipEngine, _ now: EngineInstant) -> [Effect] {
            switch effect {
            case .resolveSeed(let seed): return engine.seedResolved(seed, addresses: resolve(now), at: now)
            case .pushPull(let peer, isJoin: true):
                guard !refusing.contains(peer) else { return engine.pushPullFailed(with: peer, .refused, at: now) }
                let list = PushPull(isJoin: true, nodes: [PushPullNode(member: alive("b", at: peer), state: .alive)])
                return engine.merge(list, from: peer, weDialled: true, at: now)
            case .send, .broadcast, .pushPull, .streamPing, .emit: return answering()(effect, &engine, now)
            }
        }
        var pending = engine.join(seeds: ["cluster:7946"], hasData: false, at: .zero)
        while !pending.isEmpty { pending += respond(pending.removeFirst(), &engine, .zero) }
        _ = engine.run(to: milliseconds(9_000), respond: respond)
        return !engine.missingSeeds.isEmpty
    }

    @Test("If a name has more addresses than are tried at once, each of them has its turn")
    func manyOfAName() {
        var engine = MembershipEngine.alone("a")
        let all = (100..<140 as Range<UInt32>).map { address($0) }
        var tried: [PeerAddress: Int] = [:]
        let first = engine.join(seeds: ["cluster:7946"], at: .zero)
        let (tries, start) = run(&engine, first: first, to: milliseconds(300_000), names: all) { peer, _ in
            tried[peer, default: 0] += 1
            return .refused
        }
        #expect(tries.count.isMultiple(of: 16))
        #expect(tried.count == 40)
        #expect(start?.decision == .refused)
    }

    @Test(
        "A node without data waits for refusing seeds until the timeout, unless the operator made it the first",
        arguments: [false, true])
    func withoutData(isBootstrap: Bool) {
        var configuration = MembershipConfiguration()
        configuration.joining.isBootstrap = isBootstrap
        var engine = MembershipEngine(configuration: configuration, local: local("a"), seed: 1)
        let first = engine.join(seeds: ["10.0.0.2:7946"], hasData: false, at: .zero)
        let (_, start) = run(&engine, first: first, to: milliseconds(20_000)) { _, _ in .refused }
        #expect(start?.decision == .first)
        #expect(start?.at == milliseconds(isBootstrap ? 500 : 10_000))
    }

    @Test(
        "A node without data does not start beside a seed with another key or transport, unless the operator says so",
        arguments: [SeedJoiner.Outcome.otherKey, .otherTransport], [false, true])
    func mismatch(outcome: SeedJoiner.Outcome, isBootstrap: Bool) {
        var configuration = MembershipConfiguration()
        configuration.joining.isBootstrap = isBootstrap
        var engine = MembershipEngine(configuration: configuration, local: local("a"), seed: 1)
        let first = engine.join(seeds: ["10.0.0.2:7946"], hasData: false, at: .zero)
        let (_, start) = run(&engine, first: first, to: milliseconds(60_000)) { _, _ in outcome }
        #expect((start != nil) == isBootstrap)
    }

    @Test("A node without data waits until the timeout if its seed's name leads only to itself")
    func emptyAndAlone() {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["me:7946"], hasData: false, at: .zero)
        let (_, start) = run(&engine, first: first, to: milliseconds(20_000), names: [address(of: "a")]) { _, _ in nil }
        #expect(start?.at == milliseconds(10_000))
        #expect(engine.missingSeeds.map(\.outcome) == [.ownAddress])
    }

    @Test("A node is the first if its seed's name leads only to itself, but not if the name does not resolve")
    func resolvesToSelf() {
        var engine = MembershipEngine.alone("a")
        _ = engine.join(seeds: ["me:7946"], at: .zero)
        #expect(
            engine.seedResolved("me:7946", addresses: [address(of: "a")], at: .zero)
                == [.emit(.startDecided(.first))])
        var unresolved = MembershipEngine.alone("a")
        _ = unresolved.join(seeds: ["me:7946"], at: .zero)
        #expect(unresolved.seedResolved("me:7946", addresses: [], at: .zero).isEmpty)
        let trace = unresolved.run(to: milliseconds(10_000)) { effect, engine, now in
            guard case .resolveSeed(let seed) = effect else { return [] }
            return engine.seedResolved(seed, addresses: [], at: now)
        }
        #expect(trace.map(\.effect).events == [.startDecided(.alone)])
        #expect(trace.last?.at == milliseconds(10_000))
    }

    @Test("Members of an earlier run are tried like seeds, until a member with that name lives at any address")
    func knownMembers() {
        var engine = MembershipEngine.alone("a")
        let known = [
            KnownMember(name: "a", address: address(33)),
            KnownMember(name: "b", nodeID: nodeID(of: "b"), address: address(of: "b")),
        ]
        let first = engine.join(seeds: [], knownMembers: known, at: .zero)
        #expect(first == [.pushPull(with: address(of: "b"), isJoin: true)])
        let (tries, start) = run(&engine, first: first, to: milliseconds(5_000)) { _, _ in .refused }
        #expect(start?.decision == .refused)
        #expect(tries.count > 4)
        // The member comes back at another address.
        let list = PushPull(isJoin: false, nodes: [PushPullNode(member: alive("b", at: address(44)), state: .alive)])
        _ = engine.merge(list, from: address(44), weDialled: true, at: milliseconds(5_000))
        let later = run(&engine, first: [], to: milliseconds(40_000)) { _, _ in .refused }
        #expect(later.tries.isEmpty)
    }

    @Test("Failed members are tried again every 1 s to 2 s, until they live again")
    func failedMembers() {
        var engine = MembershipEngine.joined(["b", "c"])
        _ = engine.receive(.dead(accusation("b", from: "c")), from: address(of: "c"), at: .zero)
        let (tries, _) = run(&engine, first: [], to: milliseconds(120_000)) { peer, _ in
            #expect(peer == address(of: "b"))
            return .refused
        }
        #expect(tries.count >= 48 && tries.count <= 82)
        #expect(tries.first == milliseconds(1_000))
        _ = engine.receive(.alive(alive("b", incarnation: 2)), from: address(of: "b"), at: milliseconds(120_000))
        let later = run(&engine, first: [], to: milliseconds(240_000)) { _, _ in .refused }
        #expect(later.tries.isEmpty)
    }

    @Test("A seed whose member fails is tried again")
    func seedFails() {
        var engine = MembershipEngine.alone("a")
        let first = engine.join(seeds: ["10.0.0.2:7946"], at: .zero)
        let (_, start) = run(&engine, first: first, to: milliseconds(5_000)) { _, _ in .joined }
        #expect(start?.decision == .joined)
        _ = engine.receive(.dead(accusation("b", from: "c")), from: address(of: "b"), at: milliseconds(5_000))
        _ = engine.run(to: milliseconds(5_001))
        let (tries, _) = run(&engine, first: [], to: milliseconds(30_000)) { _, _ in .joined }
        #expect(!tries.isEmpty)
    }

    @Test("Seeds beyond the limit are ignored, and the number of tries at once is limited")
    func limits() {
        var configuration = MembershipConfiguration()
        configuration.joining.maxSeeds = 20
        configuration.joining.maxAttemptsAtOnce = 4
        var engine = MembershipEngine.alone("a", configuration: configuration)
        let seeds = (2..<60).map { "10.0.0.\($0):7946" }
        var tried = Set(engine.join(seeds: seeds, at: .zero).pushPulls)
        #expect(tried.count == 4)
        for address in tried.sorted() { _ = engine.pushPullFailed(with: address, .noAnswer, at: .zero) }
        _ = engine.run(to: milliseconds(5_000)) { effect, engine, now in
            guard case .pushPull(let peer, _) = effect else { return [] }
            tried.insert(peer)
            return engine.pushPullFailed(with: peer, .noAnswer, at: now)
        }
        #expect(tried.count == 20)
    }
}
