import ACSCluster
import ACSReplicatedData
import ACSTestSupport
import Foundation
import Glibc
import Logging
import Testing
import Transport

@testable import ACSMembership
@testable import ACSOperations
@testable import AutoClusterSync
@testable import AutoClusterSyncNode

@Suite("The log", .timeLimit(.minutes(5)))
struct LogTests {
    /// A pipe of 4 KiB.
    private struct Pipe {
        let reader: Int32
        let writer: Int32

        init() throws {
            var ends: [Int32] = [0, 0]
            try #require(pipe(&ends) == 0)
            (reader, writer) = (ends[0], ends[1])
            try #require(fcntl(writer, 1_031, 4_096) >= 0)  // F_SETPIPE_SZ, which only _GNU_SOURCE shows.
        }

        /// Everything until `end` has come, or nothing comes for a while.
        func read(until end: String, patience milliseconds: Int32 = 10_000) -> String {
            var text: [UInt8] = []
            var chunk = [UInt8](repeating: 0, count: 65_536)
            var ready = pollfd(fd: reader, events: Int16(POLLIN), revents: 0)
            while poll(&ready, 1, milliseconds) > 0 {
                let count = Glibc.read(reader, &chunk, chunk.count)
                guard count > 0 else { break }
                text += chunk[..<count]
                if String(decoding: text.suffix(4_096), as: UTF8.self).contains(end) { break }
            }
            return String(decoding: text, as: UTF8.self)
        }
    }

    @Test("Logging never waits for the reader; dropped lines are counted, and reported as soon as there is room")
    func unread() throws { try logUnread(within: Patience.time) }

    @Test("A thousand lines that nobody reads take less than 5 s")
    func measuredUnread() throws { try logUnread(within: .seconds(5)) }

    private func logUnread(within time: Duration) throws {
        let pipe = try Pipe()
        let writer = LineWriter(pipe.writer, maximumBytes: 10_000)
        let start = ContinuousClock.now
        let count = 1_000
        for number in 0..<count { writer.write("line \(number) \(String(repeating: "x", count: 100))\n") }
        writer.flush(within: .milliseconds(50))
        #expect(ContinuousClock.now - start < time)
        var (text, later) = ("", 0)
        let deadline: ContinuousClock.Instant = .now + Patience.time
        while !text.contains("later\n"), ContinuousClock.now < deadline {
            writer.write("\(later) later\n")
            later += 1
            text += pipe.read(until: "later\n", patience: 200)
        }
        let numbers = text.matches(of: /line ([0-9]+) x/).compactMap { Int($0.1) }
        let notes = text.matches(of: /count=([0-9]+) .* Lines of the log were dropped/).compactMap { Int($0.1) }
        // The later lines before the first one that came were dropped too.
        let droppedLater = try #require(text.firstMatch(of: /([0-9]+) later\n/).flatMap { Int($0.1) })
        #expect(!notes.isEmpty)
        #expect(numbers.count + notes.reduce(0, +) == count + droppedLater, "\(numbers.count) \(notes)")
        #expect(numbers == numbers.sorted() && numbers.first == 0)
    }

    @Test("A reader that is gone, and a full disk, end nothing", arguments: [true, false])
    func broken(isPipe: Bool) throws { try flushBroken(isPipe: isPipe, within: Patience.time) }

    @Test("They hold up no flush for 10 s", arguments: [true, false])
    func measuredBroken(isPipe: Bool) throws { try flushBroken(isPipe: isPipe, within: .seconds(10)) }

    private func flushBroken(isPipe: Bool, within time: Duration) throws {
        let descriptor: Int32
        if isPipe {
            let pipe = try Pipe()
            close(pipe.reader)
            descriptor = pipe.writer
        } else {
            descriptor = open("/dev/full", O_WRONLY)
        }
        let writer = LineWriter(descriptor)
        for _ in 0..<100 { writer.write("line\n") }
        let start = ContinuousClock.now
        writer.flush(within: time * 2)
        #expect(ContinuousClock.now - start < time)
    }

    @Test(
        "A value that could pass for something else stands in quotes",
        arguments: [
            ("plain", "plain"), ("127.0.0.1:80", "127.0.0.1:80"), ("[::1]:80", "[::1]:80"), ("café", "café"),
            ("", "\"\""), ("a b", "\"a b\""), ("a=b", "\"a=b\""), ("a\"b", "\"a\\\"b\""), ("a\\b", "\"a\\\\b\""),
            ("a\nb", "\"a\\u{a}b\""), ("a\u{2028}b", "\"a\\u{2028}b\""), ("a\u{202e}b", "\"a\\u{202e}b\""),
            ("a\u{1b}[31m", "\"a\\u{1b}[31m\""), ("a\u{a0}b", "\"a\u{a0}b\""),
        ])
    func values(value: String, shown: String) {
        let line = LogLine(level: .info, message: "Said", metadata: ["peer.name": .string(value), "z": "1"])
        #expect(
            line.text.hasSuffix(" info auto-cluster-sync: peer.name=\(shown) z=1 [AutoClusterSync] Said\n"), "\(line)")
    }

    @Test("An event is one line, with the metadata of its logger")
    func handler() throws {
        let pipe = try Pipe()
        let writer = LineWriter(pipe.writer)
        var logger = Logger(label: "label") { LineLogHandler(label: $0, writer: writer) }
        logger[metadataKey: "own"] = "1"
        logger.info("two\nlines", metadata: ["more": "2"])
        logger.debug("too fine")
        logger.error("end", source: "AutoClusterSyncNode")
        let lines = pipe.read(until: "end\n").split(separator: "\n")
        #expect(lines.count == 2 && lines.last?.hasSuffix(" [AutoClusterSync] end") == true, "\(lines)")
        #expect(lines.first?.hasSuffix(" info label: more=2 own=1 [AppTests] two\\u{a}lines") == true, "\(lines)")
    }

    @Test("What keeps nodes apart, as docs/ promises, is a line that names the other node and what to change")
    func apart() throws {
        let peer = try #require(PeerAddress("192.0.2.7:7946"))
        let party = NameConflict.Party(nodeID: nil, address: peer)
        let tag = ClusterTag(name: "north", id: 1, stage: .founded)
        let joiner = Member(
            name: "b", nodeID: nil, address: peer, tags: MemberTags(), incarnation: 1, status: .alive,
            isConfirmed: false, isReplaced: false, lastSeen: nil, statusChangedAt: .zero)
        let events: [(NodeEvent, String)] = [
            (.dialFailed(peer, .otherKey), "cluster.encrypt_key"),
            (.dialFailed(peer, .otherTransport), "node.transport.kind"),
            (.dialFailed(peer, .otherCluster(.standard)), "cluster.name"),
            (.membership(.otherCluster(tag, own: tag, at: peer)), "auto-cluster-sync detach"),
            (.membership(.copyFound(name: "b", at: peer)), "auto-cluster-sync adopt"),
            (
                .membership(.nameConflict(NameConflict(name: "a", holder: party, claimant: party, isOwnName: true))),
                "node.name"
            ),
            (.membership(.unreachable(peer)), "node.transport.advertise_addr"),
            (.membership(.joinerUnreached(joiner)), "node.transport.advertise_addr"),
        ]
        for (event, key) in events {
            let recorder = LogRecorder()
            var log = NodeLog(logger: recorder.logger, cluster: "north", clock: HeldClock())
            log.note(event, at: .zero)
            let line = try #require(recorder.events.first)
            #expect(line.level >= .warning && "\(line.message)".contains(key), "\(line.message)")
            #expect(line.metadata?.values.contains("\(peer)") == true, "\(line.message)")
        }
    }

    @Test("What happens again and again is one line: peers with another key, and a lack of descriptors")
    func repeated() throws {
        let peer = try #require(PeerAddress("192.0.2.7:7946"))
        let recorder = LogRecorder()
        var log = NodeLog(logger: recorder.logger, cluster: "north", clock: HeldClock())
        for _ in 0..<100 {
            log.note(.dialFailed(peer, .otherKey), at: .zero)
            log.note(.refused(.outOfDescriptors, peer), at: .zero)
        }
        #expect(recorder.warningCount == 2)
    }

    @Test("A member that fails again and again is three lines and one that says so; after ten minutes it counts anew")
    func flaps() {
        var watch = FlapWatch()
        for start in [EngineInstant.zero, .zero + .seconds(600)] {
            #expect(!watch.isFlapping("a", at: start))
            let verdicts = (0..<6).map { watch.noteFailure(of: "a", at: start + .seconds($0 * 100)) }
            #expect(verdicts == [.usual, .usual, .usual, .flaps, .knownToFlap, .knownToFlap])
            #expect(watch.isFlapping("a", at: start + .seconds(599)))
            #expect(watch.noteFailure(of: "b", at: start + .seconds(599)) == .usual)
        }
    }
}
