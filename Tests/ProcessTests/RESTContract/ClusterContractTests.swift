import ACSTestSupport
import Foundation
import Testing

extension RESTContract {
    /// What the contract says about several nodes.
    @Suite("Cluster", SharedCluster())
    struct Cluster {
        let clients: [HTTPClient]

        init() throws { clients = try SharedCluster.clients }

        @Test("GET /health/info of a cluster has the listed fields, and all members, the node itself among them")
        func info() async throws {
            for (index, client) in clients.enumerated() {
                let info = try #require(try await client.get("/health/info").json)
                #expect(
                    info.kinds == [
                        "node_name": .text, "ready": .boolean, "synced": .boolean, "cluster_mode": .boolean,
                        "settled": .boolean, "links": .array, "version": .text, "warnings": .array,
                        "transport": .text, "member_count": .number, "members": .array, "todo_count": .number,
                        "collection": .object, "fingerprint": .text, "held_back": .number,
                    ])
                #expect(info["node_name"] == .text("node-\(index + 1)") && info["cluster_mode"] == .boolean(true))
                #expect(info["transport"] == .text(Transports.all[0]) && info["member_count"] == .number(3))
                let members = info["members"]?.elements ?? []
                #expect(Set(members.compactMap { $0["name"]?.text }) == ["node-1", "node-2", "node-3"])
                for member in members {
                    var kinds = member.kinds
                    // These are missing for the node itself, and for members that it has not heard yet.
                    kinds["last_seen"] = nil
                    kinds["lag"] = nil
                    kinds["clock_offset"] = nil
                    kinds["rtt"] = nil
                    kinds["fingerprint"] = nil
                    // Other tests write to this cluster.
                    kinds["differs_since"] = nil
                    #expect(kinds.removeValue(forKey: "warnings") == .array || member["status"] == .text("suspect"))
                    #expect(kinds == ["name": .text, "addr": .text, "status": .text, "http": .text, "version": .text])
                    #expect(["alive", "suspect"].contains(member["status"]?.text))
                    #expect([nil, .text].contains(member["last_seen"]?.kind))
                    #expect(member["last_seen"]?.text.map(AnyJSON.isTimestamp) != false)
                    #expect([nil, .number].contains(member["lag"]?.kind))
                    #expect([nil, .number].contains(member["clock_offset"]?.kind))
                }
            }
        }

        @Test(
            "GET /health/info shows of each other member when it was last seen, its lag and the offset of its clock")
        func lastSeen() async throws {
            for (index, client) in clients.enumerated() {
                try await eventually("both others are seen by node-\(index + 1)") {
                    let members = try await client.get("/health/info").json?["members"]?.elements ?? []
                    return members.count {
                        $0["last_seen"]?.kind == .text && $0["lag"]?.kind == .number
                            && $0["clock_offset"]?.kind == .number && $0["rtt"]?.kind == .number
                            && $0["fingerprint"]?.kind == .text
                    } == 2
                }
            }
        }

        @Test("created_at is the same on every node")
        func createdAt() async throws {
            let created = try await clients[1].create("same-moment").json?["created_at"]
            #expect(created != nil)
            for client in clients {
                try await eventually("the todo is on the node at \(client.port)") {
                    try await client.get("/todos/by-extern-id/same-moment").json?["created_at"] == created
                }
            }
        }

        @Test("GET, PUT and DELETE by extern_id concern the same todo on every node, unlike those by id")
        func byExternID() async throws {
            // A todo that is created and deleted on the last node sets its ids apart from those of the others.
            #expect(try await clients[2].create("short-lived").status == 201)
            #expect(try await clients[2].send("DELETE", "/todos/by-extern-id/short-lived").status == 204)
            let created = try await clients[0].create("one-of-all")
            #expect(created.status == 201)
            try await eventually("the todo is on the second node") {
                try await clients[1].get("/todos/by-extern-id/one-of-all").status == 200
            }
            let path = "/todos/by-extern-id/one-of-all"
            #expect(try await clients[1].send("PUT", path, #"{"completed":true}"#).status == 200)
            for client in clients {
                try await eventually("the change is on the node at \(client.port)") {
                    try await client.get(path).json?["completed"] == .boolean(true)
                }
            }
            #expect(try await clients[2].send("DELETE", path).status == 204)
            for client in clients {
                try await eventually("the todo is gone from the node at \(client.port)") {
                    try await client.get(path).status == 404
                }
            }
        }

        @Test("with the manual's curl commands, a todo that is created on one node is available on all")
        func curl() async throws {
            let curl = try ShellCurl(clients.map(\.port))
            let created = try await curl.run(
                #"""
                curl -X POST http://localhost:8080/todos \
                  -H "Content-Type: application/json" \
                  -d '{"extern_id": "todo-1", "todo": "Buy milk"}'
                """#)
            #expect(created.status == 201)
            for command in ["curl http://localhost:8081/todos  # Node 2", "curl http://localhost:8082/todos  # Node 3"]
            {
                try await eventually(command) {
                    try await curl.run(command).json?.elements.contains { $0["todo"] == .text("Buy milk") } == true
                }
            }
        }
    }

    @Suite("Lost members")
    struct LostMembers {
        @Test("a failed member stays listed as failed; one that left is gone, or listed as left")
        func lost() async throws {
            let cluster = try TestCluster(3, transport: Transports.all[0])
            try await cluster.startAll()
            try cluster.stop(2)
            try await cluster.eventually("node-3 has left") {
                [nil, "left"].contains(try await cluster[0].info().status(of: "node-3"))
            }
            cluster.crash(1)
            try await cluster.eventually("node-2 has failed") {
                try await cluster[0].info().status(of: "node-2") == "failed"
            }
            let info = try #require(try await cluster[0].client.get("/health/info").json)
            let members = info["members"]?.elements ?? []
            #expect(members.contains { $0["name"] == .text("node-2") && $0["status"] == .text("failed") })
            #expect(info["member_count"] == .number(Double(members.count)))
            #expect(members.contains { $0["name"] == .text("node-1") && $0["status"] == .text("alive") })
        }
    }
}
