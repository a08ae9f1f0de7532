import ACSTestSupport
import Foundation
import Testing

/// Real nodes whose machines get their addresses late or get others, or that advertise wrong ones. `SimulationTests`
/// has some of it in virtual time.
@Suite("Addresses that change", .serialized, .timeLimit(.minutes(5)), .needsNamespaces)
struct AddressTests {
    /// Nodes that listen on all interfaces, with the addresses of all as seeds.
    private func cluster(
        _ network: TestNetwork, _ transport: String, joinTimeout: Double = 10, hasRecords: Bool = true
    ) throws -> TestCluster {
        let cluster = try TestCluster(
            network.hosts.count, transport: transport, joinTimeout: joinTimeout, network: network)
        if hasRecords { try cluster.addRecordLoad() }
        for (index, member) in cluster.members.enumerated() {
            try cluster.configure(
                index, replacing: #"bind_addr: "\#(member.address)""#, with: #"bind_addr: "[::]:\#(member.port)""#)
            try cluster.configure(index, replacing: "http: { host: \(member.host)", with: #"http: { host: "::""#)
        }
        return cluster
    }

    private func areMembers(_ cluster: TestCluster, within time: Duration = Patience.time) async throws {
        let hosts = cluster.members.map(\.host)
        for index in cluster.members.indices {
            try await cluster.eventually("node \(index + 1) sees all where they live", within: time) {
                let info = try await cluster[index].info()
                let living = info.members.filter { $0.status == "alive" }.map(\.addr)
                return hosts.allSatisfy { host in living.contains { $0.hasPrefix("\(host):") } }
            }
        }
    }

    @Test("a node whose address changes while it runs is a member again", arguments: Transports.all)
    func change(transport: String) async throws {
        try await changeAddress(transport: transport, isMemberWithin: Patience.time)
    }

    @Test("a node whose address changes while it runs is a member again within 10 s", arguments: Transports.all)
    func measuredChange(transport: String) async throws {
        try await changeAddress(transport: transport, isMemberWithin: .seconds(10))
    }

    private func changeAddress(transport: String, isMemberWithin time: Duration) async throws {
        let network = try TestNetwork(3)
        let cluster = try cluster(network, transport)
        try await cluster.startAll()
        let address = network.freeAddress(3)
        try network.setAddress(of: 2, to: address)
        cluster.moved(2, to: address)
        try await cluster.write("of 0", on: 0)
        try await areMembers(cluster, within: time)
        try await cluster.write("of 2", on: 2)
        try await cluster.converged(count: 2)
    }

    @Test(
        "a node bound to one address is not ready while its machine has another, and is ready again when the address is back",
        arguments: Transports.all)
    func fixed(transport: String) async throws {
        let network = try TestNetwork(2)
        let cluster = try cluster(network, transport)
        let (host, port) = (network.hosts[1], cluster.members[1].port)
        try cluster.configure(1, replacing: "[::]:\(port)", with: "\(host):\(port)")
        try await cluster.startAll()
        let other = network.freeAddress(2)
        try network.setAddress(of: 1, to: other)
        cluster.moved(1, to: other)
        try await cluster.eventually("node 2 knows that its address is gone") {
            let info = try await cluster[1].info()
            return info.unreachable == "\(host):\(port)" && !info.ready
        }
        try await cluster.write("meanwhile", on: 0)
        try network.setAddress(of: 1, to: host)
        cluster.moved(1, to: host)
        try await cluster.settled()
        try await cluster.converged(count: 1)
    }

    @Test(
        "nodes that all start before their network is up become one cluster once it is", arguments: Transports.all,
        [false, true])
    func site(transport: String, hasRecords: Bool) async throws {
        let network = try TestNetwork(3)
        let hosts = network.hosts
        let cluster = try cluster(network, transport, joinTimeout: 1, hasRecords: hasRecords)
        for index in 0..<3 {
            try network.removeAddress(of: index)
            try cluster.start(index)
        }
        for index in 0..<3 {
            // Only programs on its own machine reach it.
            let (path, words) = hasRecords ? ("ready", "the database is new") : ("info", #""ready":true"#)
            let ask = "curl --silent --max-time 5 http://127.0.0.1:\(cluster.members[index].httpPort)/health/\(path)"
            try await cluster.eventually("node \(index + 1) goes on alone, or waits for its collections") {
                try network.namespaces[index].run(ask).contains(words)
            }
        }
        for index in 0..<3 { try network.setAddress(of: index, to: hosts[index]) }
        try await areMembers(cluster)
        for index in 0..<3 { try await cluster.ready(index) }
        for index in 0..<3 { try await cluster.write("of \(index)", on: index) }
        try await cluster.converged(count: 3)
    }

    @Test(
        "a node that advertises an unreachable address is no member and not ready, but gets all todos",
        arguments: Transports.all)
    func wrong(transport: String) async throws {
        let network = try TestNetwork(3)
        let cluster = try cluster(network, transport, joinTimeout: 3, hasRecords: false)
        let place = "\(network.freeAddress(9)):\(cluster.members[2].port)"
        try cluster.configure(2, replacing: "bind_addr:", with: #"advertise_addr: "\#(place)", bind_addr:"#)
        for index in 0..<3 { try cluster.start(index) }
        try await cluster.ready(0)
        try await cluster.eventually("node 3 knows that nobody reaches it") {
            let info = try await cluster[2].info()
            return info.unreachable == place && !info.ready
        }
        let status = try cluster.directory.command("status \(cluster[2].client.urlOption)")
        #expect(status.contains("No other node reaches this node at \(place)."))
        #expect(try await cluster[0].info().status(of: "node-3") == nil)
        for index in [0, 2] { try await cluster[index].create("of \(index)", "x") }
        try await cluster.converged(count: 2)
    }

    @Test("a node that can only dial out is named on both sides, with the remedy", arguments: Transports.all)
    func dialsOut(transport: String) async throws {
        let network = try TestNetwork(2)
        for rule in [
            "table ip guard", "chain ip guard in { type filter hook input priority 0 ; }",
            "rule ip guard in ip saddr \(network.hosts[0]) ip protocol udp drop",
            "rule ip guard in ip saddr \(network.hosts[0]) tcp flags == syn drop",
        ] { try network.namespaces[1].run("nft add \(rule)") }
        let cluster = try cluster(network, transport, joinTimeout: 1)
        for index in 0..<2 { try cluster.start(index) }
        for (index, name) in ["node-2.", "node-2 (this node)."].enumerated() {
            try await cluster.eventually("node \(index + 1) logs it") {
                try cluster.process(index).hasLogged("can only dial out", "node-2", "WireGuard")
            }
            let status = try cluster.directory.command("status \(cluster[index].client.urlOption)")
            #expect(status.contains("can only dial out: \(name)") && status.contains("WireGuard"))
            #expect(!status.contains("evict") && !status.contains("cut off"))
        }
    }

    @Test("hosts that have only IPv6 need no setting but seeds", arguments: Transports.all)
    func version6(transport: String) async throws {
        let network = try TestNetwork(3)
        try network.useIPv6Alone()
        let cluster = try cluster(network, transport)
        for (index, member) in cluster.members.enumerated() {
            // Without bind_addr all nodes have the default port.
            try cluster.configure(index, replacing: #", bind_addr: "[::]:\#(member.port)""#, with: "")
            let seeds = cluster.members.map { #""\#($0.address)""# }.joined(separator: ", ")
            let hosts = network.hosts.map { #""\#($0):7946""# }.joined(separator: ", ")
            try cluster.configure(index, replacing: seeds, with: hosts)
        }
        try await cluster.startAll()
        try await areMembers(cluster)
        try await cluster.write("a", on: 1)
        try await cluster.converged(count: 1)
    }

    @Test("a node that binds only IPv4 knows that hosts that have only IPv6 do not reach it")
    func version4() async throws {
        let network = try TestNetwork(2)
        let host = network.hosts[1]
        try network.useIPv6Alone()
        try network.namespaces[1].run("ip address add \(host)/24 dev host")
        let cluster = try cluster(network, "udp")
        let port = cluster.members[1].port
        try cluster.configure(1, replacing: "[::]:\(port)", with: "0.0.0.0:\(port)")
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.eventually("node 2 knows that nobody reaches it") {
            let info = try await cluster[1].info()
            return info.unreachable == "\(host):\(port)" && !info.ready
        }
    }

    @Test(
        "a node waits until the name in its advertise_addr is known, and finds the name's next address",
        arguments: Transports.all)
    func lateName(transport: String) async throws {
        let network = try TestNetwork(2)
        let cluster = try cluster(network, transport)
        let hosts = cluster.directory.appendingPathComponent("hosts")
        try "127.0.0.1 localhost\n".write(to: hosts, atomically: false, encoding: .utf8)
        cluster.show(hosts, as: "/etc/hosts", to: 1)
        let port = cluster.members[1].port
        try cluster.configure(1, replacing: "bind_addr:", with: "advertise_addr: \"own.test:\(port)\", bind_addr:")
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.staysClosed(1)
        // Written in place: the node's mount shows this file, even if another one takes its name.
        try "127.0.0.1 localhost\n\(network.hosts[1]) own.test\n".write(to: hosts, atomically: false, encoding: .utf8)
        try await cluster.settled()
        try await areMembers(cluster)
        let address = network.freeAddress(2)
        try network.setAddress(of: 1, to: address)
        cluster.moved(1, to: address)
        try "127.0.0.1 localhost\n\(address) own.test\n".write(to: hosts, atomically: false, encoding: .utf8)
        try await areMembers(cluster)
    }

    @Test(
        "a node that has heard no other for max_staleness is not ready until it hears one again",
        arguments: Transports.all)
    func stale(transport: String) async throws {
        let network = try TestNetwork(3)
        let cluster = try cluster(network, transport)
        for index in 0..<3 {
            try cluster.configure(index, replacing: "join_timeout:", with: "max_staleness: 4\n  join_timeout:")
        }
        try await cluster.startAll()
        try network.split([2], from: [0, 1])
        try await cluster.eventually("the node that is cut off is not ready") {
            await !cluster[2].isReady
        }
        #expect(await cluster[0].isReady)
        try network.heal()
        try await cluster.settled()
    }

    @Test("a name server that does not answer holds up only the seeds that need it", arguments: Transports.all)
    func measuredHangingNames(transport: String) async throws {
        let network = try TestNetwork(2)
        let cluster = try cluster(network, transport, joinTimeout: 1)
        let servers = cluster.directory.appendingPathComponent("resolv.conf")
        // An address that no host has.
        try "nameserver \(network.freeAddress(7))\n".write(to: servers, atomically: false, encoding: .utf8)
        cluster.show(servers, as: "/etc/resolv.conf", to: 1)
        let names = (0..<20).map { "\"seed-\($0).test:7946\"" }.joined(separator: ", ")
        try cluster.configure(1, replacing: "seeds: [", with: "seeds: [\(names), ")
        try cluster.start(0)
        try await cluster.ready(0)
        try cluster.start(1)
        // The system gives each name up after 10 s or more.
        try await cluster.ready(1)
        let start = ContinuousClock.now
        for _ in 0..<20 { _ = try await cluster[1].info() }
        // One look-up that hangs takes 5 s at least.
        #expect(ContinuousClock.now - start < .seconds(4))
        try cluster.stop(1)
    }
}
