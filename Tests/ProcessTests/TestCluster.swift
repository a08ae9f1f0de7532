import ACSTestSupport
import Foundation
import Testing

/// The nodes of one test, on ports of their own, in a temporary directory that is removed with this object.
final class TestCluster: Logged {
    struct Member {
        var name: String
        var transport: String
        var host: String
        var httpPort: Int
        var port: Int
        /// The port at which it publishes; `nil`: any free one, or its transport does not publish.
        var publishPort: Int?
        var key: String
        var process: NodeProcess?

        var address: String { "\(host):\(port)" }
        var rest: REST { REST(client: HTTPClient(host: host, port: httpPort)) }
        var configuration: String { "\(name).yaml" }
        var database: String { "\(name).db" }
    }

    private struct Unsettled: Error { var info: Info }

    let directory: URL
    private(set) var members: [Member] = []
    private let network: TestNetwork?
    private let disks: [Int: TestDisk]
    private let joinTimeout: Double
    private let isBootstrap: Bool
    private let seedName: String?
    /// Command prefixes that the nodes are started with, by index.
    var launchers: [Int: [String]] = [:]
    var recordLoad: RecordLoad?

    /// Prepares `count` nodes with one transport.
    convenience init(
        _ count: Int, transport: String, seeds: ((Int) -> [Int])? = nil, keys: ((Int) -> String)? = nil,
        joinTimeout: Double = 10, isBootstrap: Bool = false, seedName: String? = nil,
        hasPublishPorts: Bool = false, network: TestNetwork? = nil,
        disks: [Int: TestDisk] = [:]
    ) throws {
        try self.init(
            count, transports: Array(repeating: transport, count: count), seeds: seeds, keys: keys,
            joinTimeout: joinTimeout, isBootstrap: isBootstrap, seedName: seedName, hasPublishPorts: hasPublishPorts,
            network: network,
            disks: disks)
    }

    /// Prepares `count` nodes. Their databases lie in `directory`, except those of nodes with a disk.
    ///
    /// - Parameters:
    ///   - seeds: for each node the indices of its seeds; all nodes by default.
    ///   - keys: the cluster key of each node; none by default.
    ///   - seedName: a name that leads to all nodes and is their only seed. They then have one port, on hosts of their
    ///     own.
    ///   - hasPublishPorts: whether nodes that publish do so at a port that is known in advance.
    ///   - network: has a host for each node. Without it all nodes run on 127.0.0.1.
    init(
        _ count: Int, transports: [String], seeds: ((Int) -> [Int])? = nil, keys: ((Int) -> String)? = nil,
        joinTimeout: Double = 10, isBootstrap: Bool = false, seedName: String? = nil,
        hasPublishPorts: Bool = false, network: TestNetwork? = nil,
        disks: [Int: TestDisk] = [:]
    ) throws {
        directory = FileManager.default.temporaryDirectory.appendingPathComponent("acs-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        let ports = try FreePorts.take(count * 3)
        for index in 0..<count {
            members.append(
                Member(
                    name: "node-\(index + 1)", transport: transports[index],
                    host: network?.hosts[index] ?? "127.0.0.1", httpPort: ports[count + index],
                    port: ports[seedName == nil ? index : 0],
                    publishPort: hasPublishPorts && transports[index] == "zmq" ? ports[2 * count + index] : nil,
                    key: keys?(index) ?? ""))
        }
        self.network = network
        self.disks = disks
        self.joinTimeout = joinTimeout
        self.isBootstrap = isBootstrap
        self.seedName = seedName
        for index in 0..<count { try configure(index, seeds: seeds?(index) ?? Array(0..<count)) }
        if let seedName { try setNames(seedName) }
    }

    func configure(_ index: Int, seeds: [Int]) throws {
        let member = members[index]
        let names = seedName.map { ["\($0):\(member.port)"] } ?? seeds.map { members[$0].address }
        let addresses = names.map { "\"\($0)\"" }.joined(separator: ", ")
        let publishes = member.publishPort.map { ", publish_addr: \"\(member.host):\($0)\"" } ?? ""
        let database = "\(disks[index]?.directory.path ?? ".")/\(member.database)"
        // The tests are another machine to a node on a host of its own.
        let opening = network == nil ? "" : ", allow_open: true, allow_clear: true"
        let configuration = """
            node:
              name: \(member.name)
              transport: { kind: \(member.transport), bind_addr: "\(member.address)"\(publishes) }
              http: { host: \(member.host), port: \(member.httpPort)\(opening) }
              database: { path: "\(database)" }
            cluster:
              seeds: [\(addresses)]
              bootstrap: \(isBootstrap)
              join_timeout: \(joinTimeout)
              encrypt_key: \(member.key.isEmpty ? "null" : member.key)
              allow_clear: \(member.key.isEmpty)
            """
        let file = directory.appendingPathComponent(member.configuration)
        try configuration.write(to: file, atomically: true, encoding: .utf8)
    }

    /// Replaces text in a node's configuration, which the node reads at its next start.
    func configure(_ index: Int, replacing text: String, with other: String) throws {
        let file = directory.appendingPathComponent(members[index].configuration)
        let old = try String(contentsOf: file, encoding: .utf8)
        try #require(old.contains(text), "\(text) is not in the configuration")
        try old.replacingOccurrences(of: text, with: other).write(to: file, atomically: true, encoding: .utf8)
    }

    /// Notes that the node's host has another address now.
    func moved(_ index: Int, to host: String) { members[index].host = host }

    /// Makes every node find the addresses of all under `name`, by a file of hosts that only the nodes see.
    private func setNames(_ name: String) throws {
        let file = directory.appendingPathComponent("hosts")
        let lines = ["127.0.0.1 localhost"] + members.map { "\($0.host) \(name)" }
        try (lines.joined(separator: "\n") + "\n").write(to: file, atomically: true, encoding: .utf8)
        for index in members.indices { show(file, as: "/etc/hosts", to: index) }
    }

    /// From its next start on a node sees `file` at `path`. No other process does.
    func show(_ file: URL, as path: String, to index: Int) {
        let script = "mount --bind \(file.path) \(path) && exec \"$@\""
        launchers[index] = ["/usr/bin/env", "unshare", "--mount", "sh", "-c", script, "node"]
    }

    subscript(_ index: Int) -> REST {
        let member = members[index]
        let path = disks[index]?.path(of: member.database) ?? database(index).path
        return REST(client: HTTPClient(host: member.host, port: member.httpPort, databasePath: path))
    }

    /// A database in `directory`.
    func database(_ index: Int) -> SQLiteFile {
        SQLiteFile(directory.appendingPathComponent(members[index].database).path)
    }

    func process(_ index: Int) throws -> NodeProcess { try #require(members[index].process) }

    func start(_ index: Int) throws {
        members[index].process = try NodeProcess(
            ["-config", members[index].configuration], in: directory, log: "\(members[index].name).log",
            launcher: (network?.launcher(index) ?? []) + (launchers[index] ?? [])
                + (disks[index]?.launcher(in: directory) ?? []))
    }

    func startAll() async throws {
        for index in members.indices { try start(index) }
        try await settled()
    }

    func stop(_ index: Int) throws { try process(index).stop() }

    func crash(_ index: Int) {
        members[index].process?.crash()
        members[index].process = nil
    }

    /// Checks that a node that answers is not ready, and does not become so for longer than a `join_timeout` of 2 s.
    func staysClosed(_ index: Int) async throws {
        try await eventually("\(members[index].name) answers") {
            try await self[index].client.get("/health/ready").status == 503
        }
        let end = ContinuousClock.now + .seconds(4)
        while ContinuousClock.now < end {
            #expect(await !self[index].isReady)
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    var running: [Int] { members.indices.filter { members[$0].process?.isRunning == true } }

    func ready(_ index: Int, within time: Duration = Patience.time) async throws {
        try await eventually("\(members[index].name) is ready", within: time) { await self[index].isReady }
    }

    /// The barrier after a start or a heal. All running nodes are ready, see each other, have each other in their stored
    /// rosters, and have equal data. Their writers are idle, and have reported all changes.
    ///
    /// - Parameter isSynced: whether to wait for that too. Nodes that miss a seed or a replica cannot become synced.
    func settled(isSynced: Bool = true, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let indices = running
        try await eventually("the nodes are settled", sourceLocation: sourceLocation) {
            let infos = try await indices.asyncMap { try await self[$0].info() }
            let names = infos.map(\.node_name)
            let late = infos.first { !$0.isSettled(among: names) || (isSynced && !$0.synced) }
            if let late { throw Unsettled(info: late) }
            return Set(infos.map(\.fingerprint)).count == 1
        }
    }

    /// Waits until every running node is ready and sees every running node alive. For a cluster that cannot settle,
    /// since a fault or a load goes on, and for claims about the moment of readiness.
    func allReady() async throws {
        for index in running { try await ready(index) }
        let names = running.map { members[$0].name }
        for index in running {
            try await eventually("\(members[index].name) sees all alive") {
                let info = try await self[index].info()
                return names.allSatisfy { info.status(of: $0) == "alive" }
            }
        }
    }

    /// Waits until all running nodes have `count` todos (where given) and equal fingerprints. Then checks that their
    /// todos are equal, `id` aside, and that the records of a `RecordLoad` are right.
    func converged(count: Int? = nil, within time: Duration = Patience.time) async throws {
        try await eventually("nodes agree on \(count.map(String.init) ?? "all") todos", within: time) {
            let infos = try await self.running.asyncMap { try await self[$0].info() }
            // An unreachable node is not ready, and serves all the same.
            return Set(infos.map(\.fingerprint)).count == 1 && infos.allSatisfy { $0.ready || $0.unreachable != nil }
                && infos.allSatisfy { count == nil || $0.todo_count == count }
        }
        var lists: [[String: Todo]] = []
        for index in running {
            let todos = try await self[index].todos()
            lists.append(
                Dictionary(
                    uniqueKeysWithValues: todos.map { todo in
                        var todo = todo
                        todo.id = 0
                        return (todo.extern_id, todo)
                    }))
        }
        for list in lists { #expect(list == lists[0]) }
        try await checkRecordLoad()
    }

    /// The end of each node's log.
    var output: String {
        members.map { member in
            let exit = member.process?.waitForExit(seconds: 0).map { ", which has ended: \($0)" } ?? ""
            return "--- \(member.name)\(exit)\n\((member.process?.output ?? "not running").suffix(3_000))"
        }
        .joined(separator: "\n")
    }

    deinit {
        for member in members { member.process?.crash() }
        try? FileManager.default.removeItem(at: directory)
    }
}

extension Sequence {
    func asyncMap<Value>(_ transform: (Element) async throws -> Value) async rethrows -> [Value] {
        var values: [Value] = []
        for element in self { values.append(try await transform(element)) }
        return values
    }
}
