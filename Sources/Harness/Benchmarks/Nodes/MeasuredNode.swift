package import ACSWorkloads
package import ACSRuntime
internal import Foundation
internal import Glibc

/// A real node: a process of the fleet's program on free ports of 127.0.0.1, seen from outside. For one thread at a time.
package final class MeasuredNode {
    /// Settings of a node.
    package struct Options {
        /// The cluster's transport; unused by a node that stands alone.
        package var transport: String
        /// The cluster key in base64; empty for none.
        package var key: String
        /// Ports of the seeds; `nil`: the node stands alone.
        package var seeds: [UInt16]?
        package var logLevel: String
        /// The value of `collections`, as one line of YAML; empty for none.
        package var collections: String
        /// The same for `views`.
        package var views: String
        /// Further members of `node.http`, as YAML with commas; empty for none.
        package var access: String
        /// The value of `node.http.limits.connections`; `nil`: the default.
        package var connectionLimit: Int?
        /// The value of `node.database.query_timeout`; `nil`: the default.
        package var queryTimeoutSeconds: Int?
        /// The value of `cluster.profile`; empty for the default.
        package var profile: String
        /// On an emulated network, the site of each node by its port.
        var sites: [UInt16: Site] = [:]

        package init(
            transport: String = "", key: String = "", seeds: [UInt16]? = nil, logLevel: String = "warn",
            collections: String = "", views: String = "", access: String = "", connectionLimit: Int? = nil,
            queryTimeoutSeconds: Int? = nil, profile: String = ""
        ) {
            self.transport = transport
            self.key = key
            self.seeds = seeds
            self.logLevel = logLevel
            self.collections = collections
            self.views = views
            self.access = access
            self.connectionLimit = connectionLimit
            self.queryTimeoutSeconds = queryTimeoutSeconds
            self.profile = profile
        }
    }

    /// The fields of `/health/info` that the benchmarks use.
    package struct Info: Decodable {
        package struct Member: Decodable {
            package var name: String
            package var status: String
        }

        package var fingerprint: String
        package var synced: Bool
        package var todo_count: Int
        package var members: [Member]
    }

    package let name: String
    package let port: UInt16
    package let httpPort: UInt16
    package let client: NodeClient
    /// A change takes effect with `start` or `reload`.
    package var options: Options
    package private(set) var figures: ProcessFigures
    private let fleet: Fleet
    private var process: Process?

    /// Starts no process before `start`. Files go to the fleet's directory.
    package init(_ name: String, in fleet: Fleet, port: UInt16, httpPort: UInt16, _ options: Options) {
        (self.name, self.fleet, self.port, self.httpPort, self.options) = (name, fleet, port, httpPort, options)
        figures = ProcessFigures(pid: 0)
        client = NodeClient(name, port: httpPort, site: options.sites[port], logPath: "\(fleet.directory)/\(name).log")
    }

    /// Nodes on free ports, named `name-1`, `name-2` and so on. `options` gets the index of one, and the ports of all.
    package static func numbered(
        _ count: Int, named name: String, in fleet: Fleet, options: (Int, [UInt16]) -> Options
    ) throws(BenchmarkError) -> [MeasuredNode] {
        let ports = try Fleet.freePorts(count)
        return try Fleet.freePorts(count).enumerated().map { index, httpPort in
            MeasuredNode(
                "\(name)-\(index + 1)", in: fleet, port: ports[index], httpPort: httpPort, options(index, ports))
        }
    }

    /// Starts a node that stands alone, and waits until it is ready.
    package static func alone(_ name: String, in fleet: Fleet, collections: String = "") throws(BenchmarkError)
        -> MeasuredNode
    {
        let options = Options(collections: collections)
        let node = MeasuredNode(name, in: fleet, port: 0, httpPort: try Fleet.freePorts(1)[0], options)
        try node.start()
        try node.waitUntilReady()
        return node
    }

    package var databasePath: String { "\(fleet.directory)/\(name).db" }
    /// Without the log, which a stopped node has moved into the file.
    package var databaseBytes: Int {
        (try? FileManager.default.attributesOfItem(atPath: databasePath)[.size]) as? Int ?? 0
    }
    package var logPath: String { client.logPath }
    private var configurationPath: String { "\(fleet.directory)/\(name).yaml" }

    package func start() throws(BenchmarkError) {
        client.disconnect()
        try options.sites[port]?.enter()
        do {
            try configuration.write(toFile: configurationPath, atomically: false, encoding: .utf8)
            process = try fleet.start(["-config", configurationPath], log: logPath)
        } catch {
            throw .failed("\(name) cannot be started: \(error)")
        }
        figures = ProcessFigures(pid: process?.processIdentifier ?? 0)
    }

    /// Starts the node, and returns the seconds until it is ready. The parameters are those of `waitUntil`.
    @discardableResult
    package func start(within seconds: Double, _ what: String, pause: UInt32) throws(BenchmarkError) -> Double {
        let stopwatch = Stopwatch()
        try start()
        try waitUntil(seconds, what, pause: pause, isReady)
        return stopwatch.seconds
    }

    /// Writes the configuration anew and sends SIGHUP. Does not wait for the effect.
    package func reload() throws(BenchmarkError) {
        try checkRunning()
        do {
            try configuration.write(toFile: configurationPath, atomically: false, encoding: .utf8)
        } catch {
            throw .failed("\(name) cannot be reloaded: \(error)")
        }
        if let process { Glibc.kill(process.processIdentifier, SIGHUP) }
    }

    /// Throws when the process has ended.
    package func checkRunning() throws(BenchmarkError) {
        guard process?.isRunning == true else { throw .node("\(name) ended", log: logEnd) }
    }

    /// Sends SIGKILL, and does not wait for the end. `crash` must follow.
    package func kill() { if let process { Glibc.kill(process.processIdentifier, SIGKILL) } }

    /// Kills the process with SIGKILL. What was not durable is lost.
    package func crash() {
        client.disconnect()
        if let process = process.take() { fleet.end(process) }
    }

    /// Sends SIGTERM and waits for the end, for `seconds` at most. Then kills the process.
    package func stop(within seconds: Double = 10) {
        client.disconnect()
        guard let process = process.take() else { return }
        process.terminate()
        fleet.end(process, after: seconds)
    }

    /// Stops the node, and removes its database.
    package func wipe() {
        stop()
        for suffix in ["", "-wal", "-shm", "-admin-token"] { unlink(databasePath + suffix) }
    }

    /// Runs the command `import` with these arguments, and returns its seconds.
    package func runImport(_ arguments: [String]) throws(BenchmarkError) -> Double {
        try options.sites[port]?.enter()
        let stopwatch: Stopwatch = Stopwatch()
        let process: Process? = try? fleet.start(
            ["import", "--url", "http://127.0.0.1:\(httpPort)"] + arguments, log: logPath)
        if let process { fleet.end(process, after: 3_600) }
        guard process?.terminationStatus == 0 else { throw .node("the import has failed", log: logEnd) }
        return stopwatch.seconds
    }

    // MARK: Requests

    package func ask(_ request: [UInt8]) throws(BenchmarkError) -> HTTPConnection.Answer { try client.ask(request) }

    /// Returns `false` also while the node does not listen yet. Throws when the process has ended.
    package func isReady() throws(BenchmarkError) -> Bool {
        try checkRunning()
        return (try? ask(HTTPRequestText.get("/health/ready")))?.status == 200
    }

    package func waitUntilReady() throws(BenchmarkError) { try waitUntil(30, "\(name) ready", isReady) }

    package func info() throws(BenchmarkError) -> Info {
        let answer = try ask(HTTPRequestText.get("/health/info"))
        do {
            return try JSONDecoder().decode(Info.self, from: Data(answer.body))
        } catch {
            throw .unreadableAnswer
        }
    }

    package func isFounded() throws(BenchmarkError) -> Bool {
        try client.gauge("acs_store_cluster_founded") == 1
    }

    // MARK: Its log

    /// The last lines, for the message of an error.
    package var logEnd: String { client.logEnd }

    package var logBytes: Int { Self.contents(logPath).utf8.count }

    /// Whether a line of the log has all these words, not counting the first `offset` bytes.
    package func hasLogged(_ words: [String], from offset: Int) -> Bool {
        let text: String = String(decoding: Self.contents(logPath).utf8.dropFirst(offset), as: UTF8.self)
        return text.split(separator: "\n").contains { line in words.allSatisfy { line.contains($0) } }
    }

    /// The last figure with this name in the log, not counting the first `offset` bytes.
    package func loggedFigure(_ key: String, from offset: Int) -> Double? {
        let text = String(decoding: Self.contents(logPath).utf8.dropFirst(offset), as: UTF8.self)
        guard let range = text.range(of: key + "=", options: .backwards) else { return nil }
        return Double(text[range.upperBound...].prefix { $0.isNumber })
    }

    private static func contents(_ path: String) -> String {
        (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    }

    private func address(of port: UInt16) -> String { "\(options.sites[port]?.host ?? "127.0.0.1"):\(port)" }

    private var configuration: String {
        let limits = options.connectionLimit.map { ", limits: { connections: \($0) }" } ?? ""
        let timeout: String = options.queryTimeoutSeconds.map { ", query_timeout: \($0)" } ?? ""
        var text = """
            log_level: \(options.logLevel)
            node:
              name: \(name)
              http: { host: 127.0.0.1, port: \(httpPort)\(limits)\(options.access.isEmpty ? "" : ", " + options.access) }
              database: { path: "\(databasePath)", synchronous: full\(timeout) }

            """
        if let seeds = options.seeds {
            let list = seeds.map { "\"\(address(of: $0))\"" }.joined(separator: ", ")
            text += "  transport: { kind: \(options.transport), bind_addr: \"\(address(of: port))\" }\n"
            text += "cluster:\n  seeds: [\(list)]\n"
            if !options.profile.isEmpty { text += "  profile: \(options.profile)\n" }
            if !options.key.isEmpty { text += "  encrypt_key: \"\(options.key)\"\n" }
        }
        if !options.collections.isEmpty { text += "collections: \(options.collections)\n" }
        if !options.views.isEmpty { text += "views: \(options.views)\n" }
        return text
    }
}
