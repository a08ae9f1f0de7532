import Foundation
import Testing

@Suite("Live queries of processes", .serialized, .timeLimit(.minutes(5)))
struct LiveQueryTests {
    private static let path = "/events/products?price:gte=10&snapshot=true"

    /// Nodes with the product `tea`, which matches the query, and `gum`, which does not.
    private func start(_ count: Int) async throws -> TestCluster {
        let cluster = try TestCluster(count, transport: "udp")
        try cluster.declare("{products: {fields: {price: integer}}}")
        try await cluster.startAll()
        try await put("tea", 10, on: cluster[0])
        try await put("gum", 1, on: cluster[0])
        try await cluster.settled()
        return cluster
    }

    private func put(_ id: String, _ price: Int, on node: REST) async throws {
        let answer = try await node.client.send("PUT", "/api/products/\(id)", #"{"price": \#(price)}"#)
        try #require([200, 201].contains(answer.status), "\(answer.text)")
    }

    private func wait(for summary: String, at copy: LiveCopy, of cluster: TestCluster) async throws {
        try await cluster.eventually("the stream says \(summary)") { try copy.hasSeen(summary) }
    }

    @Test("a snapshot comes first, and then the changes of matching records on any node")
    func changes() async throws {
        let cluster = try await start(2)
        let copy = LiveCopy(Self.path, of: cluster[1].client, in: cluster.directory)
        try await wait(for: "ready", at: copy, of: cluster)
        try #require(copy.summaries == ["reset", "created tea", "ready"])
        #expect(copy.events.map { $0.id != nil } == [true, false, true])
        #expect(copy.events[1].data?.kinds == ["record": .object])

        try await put("salt", 2, on: cluster[1])
        for (id, price, index, summary) in [
            ("gum", 20, 0, "created gum"), ("gum", 30, 1, "updated gum"), ("tea", 5, 0, "left tea"),
        ] {
            try await put(id, price, on: cluster[index])
            try await wait(for: summary, at: copy, of: cluster)
            let data = copy.events.last?.data
            #expect(data?["local"] == .boolean(index == 1) && data?["origin"]?.text == "node-\(index + 1)")
            #expect(copy.equals(try await cluster[1].client.get("/api/products?price:gte=10")))
        }
        for id in ["salt", "gum"] {
            #expect(try await cluster[1].client.send("DELETE", "/api/products/\(id)").status == 204)
        }
        try await wait(for: "deleted gum", at: copy, of: cluster)
        #expect(copy.summaries.dropFirst(3) == ["created gum", "updated gum", "left tea", "deleted gum"])
    }

    @Test("filters that differ only in the bytes of one letter each get their own records")
    func similarFilters() async throws {
        let cluster = try TestCluster(1, transport: "udp")
        try cluster.declare("{products: {fields: {name: string}}}")
        try await cluster.startAll()
        let copies = ["%C3%A9", "e%CC%81"].map {
            LiveCopy("/events/products?name=\($0)", of: cluster[0].client, in: cluster.directory)
        }
        for copy in copies { try await wait(for: "ready", at: copy, of: cluster) }
        for (index, name) in ["\u{e9}", "e\u{301}"].enumerated() {
            _ = try await cluster[0].client.send("PUT", "/api/products/p\(index)", #"{"name": "\#(name)"}"#)
            try await wait(for: "created p\(index)", at: copies[index], of: cluster)
        }
        #expect(copies.map(\.summaries) == [["ready", "created p0"], ["ready", "created p1"]])
    }

    @Test("Last-Event-ID resumes on the same node, and any other id begins anew with a snapshot")
    func resuming() async throws {
        let cluster = try await start(2)
        let copy = LiveCopy(Self.path, of: cluster[0].client, in: cluster.directory)
        try await wait(for: "ready", at: copy, of: cluster)
        let (resetID, readyID) = (try #require(copy.events.first?.id), try #require(copy.events.last?.id))
        copy.disconnect()
        try await put("gum", 20, on: cluster[0])
        try await put("tea", 5, on: cluster[0])
        try await wait(for: "left tea", at: copy, of: cluster)
        #expect(copy.summaries.dropFirst(3).filter { $0 != "ready" } == ["created gum", "left tea"])

        try await cluster.settled()
        let withoutSnapshot = "/events/products?price:gte=10"
        for (index, path, id) in [(0, Self.path, resetID), (1, Self.path, readyID), (1, withoutSnapshot, readyID)] {
            let other = LiveCopy(path, of: cluster[index].client, in: cluster.directory, after: id)
            try await wait(for: "ready", at: other, of: cluster)
            #expect(other.summaries == ["reset", "created gum", "ready"], "\(path) of node \(index + 1) after \(id)")
        }
    }

    @Test("a stream takes the filters of a list, and none of its other parameters")
    func faults() async throws {
        let cluster = try await start(1)
        for (name, value) in [("sort", "price"), ("limit", "1"), ("fields", "price"), ("price:gt", "x"), ("size", "1")]
        {
            let answer = try await cluster[0].client.get("/events/products?\(name)=\(value)")
            #expect(answer.isProblem(422) && answer.locations == ["query.\(name)"], "\(name)")
        }
        #expect(try await cluster[0].client.get("/events/others").status == 404)
    }
}
