import ACSTestSupport
import Foundation
import Testing

@Suite("The manual's procedures for clusters", .serialized, .timeLimit(.minutes(5)))
struct ManualClusterTests {
    @Test("a test follows each section that has commands")
    func sections() throws {
        let headings = try Procedure.sections().filter { $1["bash"] != nil }.keys
        #expect(headings.sorted() == Procedure.Section.allCases.map(\.rawValue).sorted())
    }

    @Test("a node is added by the page's configuration, and leaves for good")
    func addingAndRemoving() async throws {
        let cluster = try await TestCluster.serving(["a"], count: 3, running: 2)
        let (adding, removing) = (try Procedure(.adding, in: cluster), try Procedure(.removing, in: cluster))
        let members = cluster.members
        let ports = [7946: members[0].port, 7947: members[1].port, 7949: members[2].port, 8083: members[2].httpPort]
        let yaml = adding.yaml.replacing(/\b\d{4}\b/) { match in "\(ports[Int(match.output) ?? 0] ?? 0)" }
        try yaml.write(to: cluster.directory.appendingPathComponent("node-4.yaml"), atomically: true, encoding: .utf8)
        try FileManager.default.copyItem(
            at: Procedure.repository.appendingPathComponent("configs"),
            to: cluster.directory.appendingPathComponent("run"))
        try "the secret that make run would have made".write(
            to: cluster.directory.appendingPathComponent("run/local.secret"), atomically: true, encoding: .utf8)
        let node = try adding.start("-config")
        try await cluster.have(["a"], on: [0, 1, 2])
        let info = try adding.run("curl", on: 2)
        let fingerprint = try await cluster[0].info().fingerprint
        #expect(info.contains(#""synced":true"#) && info.contains(fingerprint))
        #expect(try adding.run("/api/products", on: 2).contains("[]"))

        try await cluster[2].create("last", "x")
        try removing.run("leave", on: 2)
        #expect(node.waitForExit() == NodeProcess.Exit(status: 0, wasSignal: false))
        try await cluster.have(["a", "last"])
        try await cluster.deleteAndCollect(["a"])
        for page in [adding, removing] { page.finish() }
    }

    @Test(
        "nodes are restarted, or replaced by empty ones, one after the other; the wait ends when a node has all writes",
        arguments: [Procedure.Section.newVersion, .replacing])
    func rolling(section: Procedure.Section) async throws {
        var todos = ["before"]
        let cluster = try await TestCluster.serving(todos)
        let page = try Procedure(section, in: cluster)
        for index in 0...2 {
            try cluster.stop(index)
            #expect(try !cluster.process(index).hasLogged("keep the database"))
            if section == .replacing { try cluster.removeDatabase(index) }
            todos.append("without \(index)")
            try await cluster[(index + 2) % 3].create("without \(index)", "x")
            try await cluster.have(todos)
            try cluster.start(index)
            try page.run("probe", on: index)
            #expect(try await cluster.keys(of: index) == todos)
        }
        page.finish()
    }

    @Test("an adopted database from a snapshot takes no todo from the others, though it has collected apart from them")
    func snapshot() async throws {
        let cluster = try await TestCluster.serving(["old"], count: 2)
        try cluster.stop(0)
        try cluster.copyFile("node-1.db", to: "snapshot.db")
        try await cluster.start([0])
        try await cluster[0].create("forgotten", "x")
        try await cluster.have(["forgotten", "old"])
        try cluster.stop(0...1)
        try cluster.removeDatabase(0)
        try cluster.copyFile("snapshot.db", to: "node-1.db")
        let page = try Procedure(.snapshot, in: cluster)
        try page.run("adopt")
        page.finish()
        try await cluster.start([0])
        try cluster.directory.command("evict node-2 \(cluster[0].client.urlOption)")
        try await cluster[0].create("short", "x")
        try await cluster.deleteAndCollect(["short"])
        try await cluster.start([1])
        try await cluster.have(["forgotten", "old"])
    }

    @Test("a cluster is renamed node by node, and keeps the writes under both names")
    func renaming() async throws {
        let cluster = try await TestCluster.serving(["deleted early", "deleted late"])
        var todos: [String] = []
        for index in 0...2 {
            try cluster.stop(index)
            try cluster.setClusterName("renamed", of: [index])
            try await cluster.start([index])
            if index == 0 { try await cluster[0].delete("deleted early") }
            if index == 1 { try await cluster[2].delete("deleted late") }
            for node in 0...2 {
                todos.append("\(index) on \(node)")
                try await cluster[node].create("\(index) on \(node)", "x")
            }
        }
        try await cluster.have(todos)
    }

    @Test("the key changes, and the nodes start with the new one in their configuration")
    func changingKey() async throws {
        let old = Data(1...32).base64EncodedString()
        let cluster = try await TestCluster.serving(["a"], count: 2, key: old)
        let page = try Procedure(.changingKey, in: cluster)
        func keys(_ words: String, name: Substring = "") throws -> String {
            try page.run("keys \(words)") {
                $0.replacing(/[0-9a-f]{8}$/, with: name) + " " + cluster[0].client.urlOption
            }
        }
        try page.run("-keygen")
        let oldName = try #require(try keys("list").firstMatch(of: /\b[0-9a-f]{8}\b/)).output
        let newName = try #require(try keys("add").firstMatch(of: /\b[0-9a-f]{8}\b/)).output
        _ = try keys("use", name: newName)
        _ = try keys("remove", name: oldName)
        page.finish()
        let file = try String(contentsOf: cluster.directory.appendingPathComponent("new.key"), encoding: .utf8)
        for index in 0...1 {
            try cluster.configure(index, replacing: old, with: String(file.prefix { !$0.isWhitespace }))
        }
        try cluster.stop(1)
        try await cluster[0].create("b", "x")
        try await cluster.start([1])
        try await cluster.have(["a", "b"])
        #expect(try !keys("list").contains(oldName))
    }

    @Test("a draining node serves, and is not ready")
    func draining() async throws {
        let cluster = try TestCluster(1, transport: "udp", joinTimeout: 1)
        try cluster.configure(0, replacing: "http: {", with: "http: { drain: 60,")
        try await cluster.start([0])
        let (page, pid) = (try Procedure(.draining, in: cluster), try cluster.process(0).pid)
        try page.run("kill") { "pid=\(pid); \($0)" }
        try await cluster.eventually("the node is not ready") { try page.run("ready").contains("HTTP/1.1 503") }
        #expect(try page.run("todos").contains("HTTP/1.1 200"))
        page.finish()
        cluster.crash(0)
    }

    @Test("a node runs with the default ports, in a network of its own", .needsNamespaces)
    func running() async throws {
        let network = try KernelNamespace(.network)
        try network.run("ip link set lo up")
        let cluster = try TestCluster(1, transport: "udp")
        let (page, launcher) = (try Procedure(.running, in: cluster), network.launcher)
        try FileManager.default.copyItem(
            at: Procedure.repository.appendingPathComponent("configs"),
            to: cluster.directory.appendingPathComponent("configs"))
        for (words, isMember) in [("auto-cluster-sync", false), ("-config", true)] {
            let node = try page.start(words, launcher: launcher)
            try await node.eventually("the node has read its database") {
                let info = try Companion.run(launcher + ["curl", "-s", "--noproxy", "*", "127.0.0.1:8080/health/info"])
                return info.contains(#""todo_count":0"#) && info.contains(#""cluster_mode":\#(isMember)"#)
            }
            node.stop()
        }
        #expect(FileManager.default.fileExists(atPath: cluster.directory.path + "/todos.db"))
        page.finish()
        withExtendedLifetime(network) {}
    }
}
