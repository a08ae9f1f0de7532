import ACSRuntime
import ACSTestSupport
import Foundation
import Testing

/// Real nodes whose keys change. The scenes mostly wait, so each runs over all transports at once.
@Suite("Keys of processes", .serialized, .timeLimit(.minutes(5)))
struct KeysTests {
    private static let old = Data(1...32).base64EncodedString()
    private static let new = Data(101...132).base64EncodedString()
    /// Operators write names down, so the name of a key must never change.
    private static let (oldName, newName) = ("5d76a676", "252f7ea6")

    @Test(
        "the key changes under writes and while a node is down; that node names the key, and the ring outlives a crash")
    func rotation() async throws {
        try await overAllTransports { transport in
            let cluster = try TestCluster(
                3, transport: transport, seeds: { _ in [0] }, keys: { _ in Self.old }, joinTimeout: 1)
            try Self.new.write(to: cluster.directory.appendingPathComponent("new"), atomically: true, encoding: .utf8)
            try await cluster.startAll()
            try await cluster.underWrites(to: [0, 1]) {
                try cluster.stop(2)
                try await cluster.eventually("node-3 has left") {
                    try await cluster[0].info().status(of: "node-3") == "left"
                }
                #expect(try await cluster.keys("add new", status: 3).contains(/node-3 .* is down/))
                try await cluster.keys("use \(Self.newName)", status: 3)
                #expect(try await cluster.keys("remove \(Self.oldName)", status: 1).contains("node-3 is down"))
                try cluster.start(2)
                try await cluster.eventually("node-3 names the key") {
                    try cluster.process(2).hasLogged("This node lacks", Self.newName)
                }
                #expect(try await cluster.keys("use \(Self.newName)", status: 1).contains("node-3 lacks"))
                try await cluster.keys("add new")
                try await cluster.keys("use \(Self.newName)")
                try await cluster.keys("remove \(Self.oldName)")
                try await cluster.allReady()
            }
            for index in 0...1 { #expect(try await cluster[index].scrape()["acs_membership_failures_total"] == 0) }
            cluster.crash(1)
            try cluster.start(1)
            try await cluster.settled()
            #expect(
                try await cluster.keys("list").matches(of: /node-\d +(\w+) +- +-/).map { String($0.1) }
                    == Array(repeating: Self.newName, count: 3))
            for index in 0...2 {
                let log = try cluster.process(index).output
                #expect(!log.contains(Self.old) && !log.contains(Self.new))
            }
        }
    }

    @Test("a cluster goes from clear to sealed and back, one node after the other, and stays one cluster")
    func clearAndSealed() async throws {
        try await overAllTransports { transport in
            let cluster = try TestCluster(2, transport: transport)
            try await cluster.startAll()
            let rings = ["clear, KEY", "KEY, clear", "KEY", "KEY, clear", "clear, KEY", "clear"]
            var (line, count) = ("encrypt_key: null", 0)
            for ring in rings {
                let next = "encrypt_keys: [\(ring.replacingOccurrences(of: "KEY", with: Self.new))]"
                for index in 0...1 {
                    cluster.crash(index)
                    try await cluster[1 - index].create("before \(count)", "x")
                    try cluster.configure(index, replacing: line, with: next)
                    try cluster.start(index)
                    try await cluster.settled()
                    try await cluster[index].create("after \(count)", "x")
                    count += 2
                    try await cluster.converged(count: count)
                }
                line = next
                try await cluster.keys("use \(Self.newName) --force", status: ring == "KEY" ? 0 : 1)
            }
            #expect(try await cluster.keys("list").matches(of: /node-\d +clear +- +-/).count == 2)
        }
    }

    private func overAllTransports(_ scene: @escaping @Sendable (String) async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for transport in Transports.all { group.addTask { try await scene(transport) } }
            try await group.waitForAll()
        }
    }
}

extension TestCluster {
    /// Runs a subcommand of `keys` on the first node. Other tasks go on meanwhile.
    @discardableResult
    fileprivate func keys(_ line: String, status: Int32 = 0) async throws -> String {
        let words = "keys \(line) \(self[0].client.urlOption)".split(separator: " ").map(String.init)
        let command = try NodeProcess(words, in: directory, log: "\(UUID()).log")
        try await eventually("keys \(line) ends") { command.waitForExit(seconds: 0) != nil }
        try #require(command.waitForExit(seconds: 0)?.status == status, "\(line): \(command.output)\n\(output)")
        return command.output
    }

    /// Creates todos on these nodes while `body` runs. Each write must succeed, and reach all nodes.
    fileprivate func underWrites(to indices: [Int], _ body: () async throws -> Void) async throws {
        let (stop, nodes) = (AtomicFlag(), indices.map { self[$0] })
        let writer = Task {
            var count = 0
            while !stop.isSet {
                try await nodes[count % nodes.count].create("todo \(count)", "x")
                count += 1
                try await Task.sleep(for: .milliseconds(20))
            }
            return count
        }
        defer { stop.set() }
        try await body()
        stop.set()
        try await converged(count: try await writer.value)
    }
}
