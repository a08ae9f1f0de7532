import ACSTestSupport
import Foundation
import Testing

/// No cluster joins another by accident, and no node takes another's place.
@Suite("Clusters stay apart, and nodes keep their identities", .serialized)
struct ApartTests {
    @Test(
        "clusters with different names stay apart though their seeds are mixed",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func crossedSeeds(transport: String) async throws {
        let cluster = try TestCluster(4, transport: transport, joinTimeout: 3)
        let names = ["north", "north", "south", "south"]
        for index in 0..<4 {
            try cluster.configure(index, replacing: "cluster:\n", with: "cluster:\n  name: \(names[index])\n")
        }
        for index in 0..<4 { try cluster.start(index) }
        for index in 0..<4 { try await cluster.ready(index) }
        for index in 0..<4 { try await cluster.refusesOthers(index) }
        try await cluster[0].create("of-north", "north")
        try await cluster[2].create("of-south", "south")
        try await cluster.has(1, "of-north")
        try await cluster.has(3, "of-south")
        for index in 0..<4 {
            let info = try await cluster[index].info()
            #expect(info.member_count == 2 && info.todo_count == 1)
        }
    }

    @Test(
        "a node at the address of another cluster's dead member is not mistaken for it",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func reusedAddress(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, seeds: { $0 == 2 ? [2] : [0, 1] }, joinTimeout: 2)
        let (own, dead) = (cluster.members[2].address, cluster.members[1].address)
        try cluster.configure(2, replacing: own, with: dead)
        try cluster.configure(2, replacing: "cluster:\n", with: "cluster:\n  name: staging\n")
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.settled()
        cluster.crash(1)
        try cluster.start(2)
        try await cluster.ready(2)
        try await cluster.refusesOthers(2)
        try await cluster.eventually("the member has failed") {
            try await cluster[0].info().status(of: "node-2") == "failed"
        }
        #expect(try await cluster[2].info().member_count == 1)
    }

    @Test(
        "a new node at the address of another cluster's dead member joins its own cluster, even if both have one name",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func reusedAddressOfOneName(transport: String) async throws {
        let cluster = try TestCluster(5, transport: transport, seeds: { $0 < 2 ? [0, 1] : [2, 3] }, joinTimeout: 5)
        let (own, dead) = (cluster.members[4].address, cluster.members[1].address)
        try cluster.configure(4, replacing: own, with: dead)
        for index in 0..<4 { try cluster.start(index) }
        for index in 0..<4 { try await cluster.ready(index) }
        try await cluster[0].create("of-one", "text")
        try await cluster[2].create("of-other", "text")
        try await cluster.has(1, "of-one")
        try await cluster.has(3, "of-other")
        try await cluster.founded(0..<4)
        cluster.crash(1)
        try await cluster.eventually("the member has failed") {
            try await cluster[0].info().status(of: "node-2") == "failed"
        }
        // The first cluster tries its failed member again every second or two. One of these starts coincides with such
        // a try.
        for _ in 0..<8 {
            try cluster.start(4)
            try await cluster.ready(4)
            try await cluster.has(4, "of-other")
            try await cluster.eventually("it is one of three") {
                try await cluster[4].info().member_count == 3
            }
            try cluster.stop(4)
            try cluster.removeDatabase(4)
        }
        #expect(try await cluster[0].todos().map(\.extern_id) == ["of-one"])
        #expect(try await cluster[2].todos().map(\.extern_id) == ["of-other"])
    }

    @Test(
        "a node left over from a wiped cluster brings no old todos into the new one until it is detached",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func survivor(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, joinTimeout: 3)
        try await cluster.startAll()
        try await cluster[0].create("old", "old")
        try await cluster.has(2, "old")
        try await cluster.founded(0..<3)
        for index in 0..<3 { try cluster.stop(index) }
        for index in 0..<2 { try cluster.removeDatabase(index) }
        for index in 0..<2 { try cluster.start(index) }
        for index in 0..<2 { try await cluster.ready(index) }
        try await cluster[0].create("new", "new")
        try await cluster.has(1, "new")
        try await cluster.founded(0..<2)
        try cluster.start(2)
        try await cluster.ready(2)
        try await cluster.eventually("the survivor says what to do") {
            try cluster.process(2).hasLogged("auto-cluster-sync detach")
        }
        #expect(try await cluster[0].todos().map(\.extern_id) == ["new"])
        #expect(try await cluster[2].todos().map(\.extern_id) == ["old"])

        try cluster.stop(2)
        try cluster.detach(2)
        try cluster.start(2)
        try await cluster.ready(2)
        try await cluster.converged(count: 2)
    }

    @Test(
        "a wiped node that has served alone rejoins the others when they come back, and no todo is lost",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func wipedAlone(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, joinTimeout: 2)
        try await cluster.startAll()
        try await cluster[0].create("old", "old")
        try await cluster.has(2, "old")
        for index in 0..<3 { try cluster.stop(index) }
        try cluster.removeDatabase(0)
        try cluster.start(0)
        try await cluster.ready(0)
        try await cluster[0].create("new", "new")
        for index in 1..<3 { try cluster.start(index) }
        try await cluster.converged(count: 2)
    }

    @Test(
        "a backup of production that is started as staging changes nothing in production",
        .timeLimit(.minutes(5)), arguments: Transports.all, [nil, "staging"])
    func staging(transport: String, name: String?) async throws {
        let cluster = try TestCluster(4, transport: transport, seeds: { $0 < 2 ? [0, 1] : [2, 3] }, joinTimeout: 3)
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.settled()
        try await cluster[0].create("common", "production")
        try await cluster.has(1, "common")
        try cluster.stop(0)
        try cluster.copyDatabase(from: 0, to: 2)
        try cluster.start(0)
        try await cluster.ready(0)
        if let name {
            for index in 2..<4 {
                try cluster.configure(index, replacing: "cluster:\n", with: "cluster:\n  name: \(name)\n")
            }
        }
        for index in 2..<4 { try cluster.start(index) }
        for index in 2..<4 { try await cluster.ready(index) }
        #expect(try await cluster[2].todo("common")?.todo == "production")
        try await cluster.has(3, "common")
        try await cluster[3].delete("common")
        try await cluster.eventually("the delete is in staging") {
            try await cluster[2].todo("common") == nil
        }
        try await cluster[1].create("later", "production")
        try await cluster.has(0, "later")
        for index in 0..<4 { #expect(try await cluster[index].info().member_count == 2) }
        #expect(try await cluster[0].todo("common") != nil)
        #expect(try await cluster[2].todo("later") == nil)
    }

    @Test(
        "a second node with the same name does not open; renamed, it joins with its todos",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func oneName(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport, seeds: { $0 == 0 ? [0] : [1] }, joinTimeout: 2)
        for index in 0..<2 { try cluster.start(index) }
        for index in 0..<2 { try await cluster.ready(index) }
        for index in 0..<2 { try await cluster[index].create("of-\(index)", "text") }
        try cluster.stop(1)
        try cluster.configure(1, seeds: [0])
        try cluster.configure(1, replacing: "name: node-2", with: "name: node-1")
        try cluster.start(1)
        try await cluster.staysClosed(1)
        #expect(await cluster[0].isReady)
        try cluster.stop(1)
        try cluster.configure(1, replacing: "name: node-1", with: "name: node-2")
        try cluster.start(1)
        try await cluster.ready(1)
        try await cluster.converged(count: 2)
    }

    @Test(
        "of two nodes with one name that start together one opens, and the other does not",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func oneNameTogether(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport, joinTimeout: 2)
        try cluster.configure(1, replacing: "name: node-2", with: "name: node-1")
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.eventually("one is ready") {
            await (0..<2).asyncMap { await cluster[$0].isReady }.contains(true)
        }
        let first = await cluster[0].isReady ? 0 : 1
        try await cluster.staysClosed(1 - first)
        #expect(await cluster[first].isReady)
    }

    @Test(
        "a copy of a database does not open while the original's node runs, and opens once it is adopted",
        .timeLimit(.minutes(5)), arguments: Transports.all)
    func copy(transport: String) async throws {
        let cluster = try TestCluster(3, transport: transport, joinTimeout: 2)
        for index in 0..<2 { try cluster.start(index) }
        try await cluster.settled(isSynced: false)
        try await cluster[0].create("a", "text")
        try await cluster.has(1, "a")
        try cluster.stop(0)
        try cluster.copyDatabase(from: 0, to: 2)
        try cluster.start(0)
        try await cluster.ready(0)
        try cluster.start(2)
        try await cluster.staysClosed(2)
        try await cluster[0].create("b", "text")
        try await cluster.has(1, "b")
        try cluster.stop(2)
        try cluster.directory.command("adopt node-1.db", status: 1)
        try cluster.directory.command("adopt node-3.db")
        try cluster.start(2)
        try await cluster.settled()
        try await cluster.converged(count: 2)
    }
}

extension TestCluster {
    /// Waits until these nodes have stored their cluster as founded. A node is ready before that.
    func founded(_ indices: Range<Int>) async throws {
        try await eventually("the cluster is founded") {
            try indices.allSatisfy { try database($0).rows("SELECT stage FROM cluster") == ["2"] }
        }
    }

    func removeDatabase(_ index: Int) throws {
        try FileManager.default.removeItem(at: directory.appendingPathComponent(members[index].database))
    }

    /// Copies the database of a stopped node.
    fileprivate func copyDatabase(from source: Int, to target: Int) throws {
        try FileManager.default.copyItem(
            at: directory.appendingPathComponent(members[source].database),
            to: directory.appendingPathComponent(members[target].database))
    }

    /// Makes a database forget its cluster and its node's id. The todos stay.
    func detach(_ index: Int) throws {
        try directory.command("detach \(members[index].database)")
    }

    /// Waits until a node has turned away a node of a cluster with another name.
    fileprivate func refusesOthers(_ index: Int) async throws {
        try await eventually("\(members[index].name) has met another cluster") {
            try await self[index].scrape()[#"acs_transport_refusals_total{reason="other_cluster"}"#] ?? 0 > 0
        }
    }

    fileprivate func has(_ index: Int, _ externID: String) async throws {
        try await eventually("\(members[index].name) has \(externID)") {
            try await self[index].todo(externID) != nil
        }
    }
}
