@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

/// What a node says about peers that it does not hear.
@Suite("Silent peers")
struct SilenceTests {
    @Test("a node walks with a silent peer every few seconds, and the peer's lag grows only without walks")
    func silence() throws {
        for isHeard in [false, true] {
            var engine = readyEngine(node: 2, peers: [1])
            if isHeard { _ = engine.receive([heartbeat(from: 1, head: 0, root: 0)], at: .zero) }
            var walks: [Int] = []
            for tenth in 0..<600 {
                let effects = engine.advance(to: milliseconds(tenth * 100))
                for effect in effects where isWalk(effect) {
                    walks.append(tenth)
                    _ = engine.reconciliationFinished(
                        with: NodeID(1), ReconciliationOutcome(), at: milliseconds(tenth * 100))
                }
            }
            #expect(walks.first.map { (50...75).contains($0) } == true, "\(walks)")
            #expect((9...12).contains(walks.count), "\(walks)")
            let lag = try #require(engine.engine.peerStatus(at: milliseconds(120_000)).first?.lag)
            let lastWalk: Int = try #require(walks.last)
            #expect(lag == .milliseconds(120_000 - lastWalk * 100))
            #expect(
                engine.engine.peerStatus(at: milliseconds(60_000)).first?.lag
                    == (isHeard ? .zero : nil))
        }
    }

    @Test("a silent peer is an obstacle after 10 s if it does not answer walks either")
    func silentObstacle() {
        for answers in [false, true] {
            var engine = readyEngine(node: 2, peers: [1])
            var since: Int?
            for tenth in 0..<600 {
                let now = milliseconds(tenth * 100)
                for effect in engine.advance(to: now) where answers && isWalk(effect) {
                    _ = engine.reconciliationFinished(with: NodeID(1), ReconciliationOutcome(), at: now)
                }
                if engine.engine.obstacles == [.noAnswer: 1] { since = since ?? tenth }
            }
            #expect(answers ? since == nil : since.map { (100...115).contains($0) } == true)
        }
    }

    @Test("an obstacle ends when all data of the peer is here, not with its next heartbeat")
    func obstacleStays() {
        var engine = readyEngine(node: 2, peers: [1])
        var walks = 0
        for tenth in 0..<150 {
            let now = milliseconds(tenth * 100)
            walks += engine.advance(to: now).count(where: isWalk)
            if tenth > 120, tenth % 10 == 0 { _ = engine.receive([heartbeat(from: 1, head: 0, root: 7)], at: now) }
        }
        #expect(walks == 1)
        #expect(engine.engine.obstacles == [.noAnswer: 1])
        _ = engine.reconciliationFinished(with: NodeID(1), ReconciliationOutcome(), at: milliseconds(18_000))
        #expect(engine.engine.obstacles == [.noAnswer: 1])
        for tenth in 180..<250 {
            let now = milliseconds(tenth * 100)
            for effect in engine.advance(to: now) where isWalk(effect) {
                _ = engine.reconciliationFinished(with: NodeID(1), ReconciliationOutcome(), at: now)
            }
        }
        #expect(engine.engine.obstacles == [:])
    }

    @Test("a silent peer is an obstacle even if this node has all data of a peer that hears it")
    func heardByOther() {
        var engine = readyEngine(node: 3, peers: [1, 2])
        for tenth in 0..<130 {
            let now = milliseconds(tenth * 100)
            _ = engine.advance(to: now)
            if tenth % 10 == 0 {
                _ = engine.receive([heartbeat(from: 2, head: 0, root: 0, witness: 1 ^ 2 ^ 3)], at: now)
            }
        }
        #expect(engine.engine.obstacles == [.noAnswer: 1])
    }

    @Test("a node is a witness only after it has compared with each peer that came with data of its own")
    func witnessOfAll() {
        var engine = readyEngine(node: 3, peers: [2])
        var words: [Int: Bool] = [:]
        for tenth in 0..<400 {
            let now = milliseconds(tenth * 100)
            if tenth == 50 { _ = engine.setPeers([1, 2].map(peer), at: now) }
            for effect in engine.advance(to: now) {
                if case .heartbeat(let heartbeat) = effect { words[tenth] = heartbeat.witness != nil }
            }
            guard tenth % 10 == 0 else { continue }
            _ = engine.receive([heartbeat(from: 2, head: 0, root: 0)], at: now)
            if tenth >= 50 { _ = engine.receive([heartbeat(from: 1, head: 0, root: 7)], at: now) }
            // The walk with that peer takes 15 s.
            if tenth == 200 { _ = engine.reconciliationFinished(with: NodeID(1), ReconciliationOutcome(), at: now) }
        }
        #expect(words.filter { (20..<50).contains($0.key) }.values.allSatisfy { $0 })
        #expect(words.filter { (51..<200).contains($0.key) }.values.allSatisfy { !$0 }, "\(words)")
        #expect(words.filter { (201..<250).contains($0.key) }.values.allSatisfy { $0 }, "\(words)")
    }

    @Test("in a cluster where a heartbeat goes to some peers only, silence shows nothing")
    func silenceInLargeClusters() {
        for count: UInt64 in [30, 31] {
            var engine = readyEngine(node: 100, peers: Array(1...count))
            var walks = 0
            for tenth in 0..<300 { walks += engine.advance(to: milliseconds(tenth * 100)).count(where: isWalk) }
            #expect((walks > 0) == (count == 30))
            let lags = engine.engine.peerStatus(at: milliseconds(30_000)).map(\.lag)
            #expect(lags.allSatisfy { $0 == (count == 30 ? .seconds(30) : nil) })
        }
    }
}
