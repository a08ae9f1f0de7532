import Foundation
import Testing

/// Attacks on a real node through its REST API, by clients without any special rights.
@Suite("Attack on the REST API", .serialized)
final class HTTPAttackTests: SingleNode {
    private func unfinished(_ bytes: Int) -> [UInt8] {
        Array("POST /todos HTTP/1.1\r\nHost: x\r\nContent-Length: \(bytes + 1)\r\n\r\n".utf8)
            + [UInt8](repeating: 0x20, count: bytes)
    }

    @Test("Clients can write todos beside six hundred unfinished bodies of 1 MB")
    func bodies() async throws { _ = try await sendUnfinishedBodies() }

    @Test("Those bodies do not fill the memory")
    func measuredBodies() async throws {
        let resident: Int = try await sendUnfinishedBodies()
        #expect(resident > 0 && resident < 300_000_000, "\(resident) bytes")
    }

    /// Returns the node's highest resident memory, in bytes.
    private func sendUnfinishedBodies() async throws -> Int {
        let node = try await run(http(", limits: { body_bytes: 1048576, connections: 10000 }"))
        let body = unfinished(1_000_000)
        let attacker = HTTPAttacker(port: port)
        var resident = 0
        for number in 0..<600 {
            attacker.open(from: 2 + number % 8, body)
            guard number % 50 == 49 else { continue }
            resident = max(resident, node.residentBytes)
            #expect(try await client.create("during-\(number)").status == 201)
            #expect(try await client.get("/health/ready").status == 200)
        }
        #expect(attacker.count == 600)
        // Each of the eight addresses holds at most as much as it leaves free, so another client still finds room.
        #expect(try await client.send("POST", "/todos", body).status == 400)
        node.crash()
        return resident
    }

    @Test("Bytes after the offer of another protocol take no memory")
    func measuredUpgrade() async throws {
        let node = try await run(http())
        let before = node.residentBytes
        let head = "GET /events HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n"
        let attacker = HTTPAttacker(port: port)
        attacker.open(from: 2, Array(head.utf8) + [UInt8](repeating: 0x20, count: 100_000_000))
        #expect(attacker.count == 1 && node.residentBytes < before + 30_000_000)
        node.crash()
    }

    @Test("One address gets no more than its share of the connections, and its health requests are still answered")
    func connections() async throws {
        let node = try await run(http(", limits: { connections: 64 }"))
        // Half of them from the tests' own address, half from another.
        let attacker = HTTPAttacker(port: port)
        for number in 0..<200 { attacker.open(from: 1 + number % 2, unfinished(1)) }
        // Until the node has read what the last connections sent, they count as idle and may be closed for new ones.
        try await node.eventually("the share of this address is used up") {
            try await client.get("/todos").isProblem(503)
        }
        for _ in 0..<20 { #expect(try await client.get("/health/ready").status == 200) }
        node.crash()

        let again = try await run(http(", limits: { connections: 64 }"))
        let other = HTTPAttacker(port: port)
        for _ in 0..<200 { other.open(from: 2, unfinished(1)) }
        for number in 0..<20 { #expect(try await client.create("\(number)").status == 201) }
        again.crash()
    }

    @Test("Pages of other origins cannot write, and pages whose host name was rebound to the node cannot even read")
    func pages() async throws {
        let node = try await run(http())
        let origin = ["Origin: http://evil.example"]
        #expect(try await client.send("POST", "/todos", "{}", fields: origin).isProblem(403))
        let rebound = "GET /todos HTTP/1.1\r\nHost: rebind.evil.example:\(port)\r\nConnection: close\r\n\r\n"
        #expect(try HTTPAnswer(try await client.exchange(Array(rebound.utf8)), toHead: false).isProblem(421))
        node.stop()
    }
}
