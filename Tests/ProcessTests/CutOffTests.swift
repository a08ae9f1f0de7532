import Foundation
import Testing

@Suite("A node that is cut off", .timeLimit(.minutes(5)))
struct CutOffTests {
    @Test("it says since when and how many writes only it has, also after a crash, until a peer has them")
    func unshared() async throws {
        let cluster = try TestCluster(2, transport: "zmq", isBootstrap: true)
        for index in 0..<2 {
            try cluster.configure(index, replacing: "join_timeout: 10.0", with: "profile: wan")
            try cluster.start(index)
            try await cluster.ready(index)
        }
        let client = cluster[0].client
        func count(is count: Int) async throws {
            try await cluster.eventually("\(count) writes are unshared") {
                try await client.get("/metrics").text.contains("\nacs_replication_unshared_writes \(count)\n")
            }
        }
        func line() async throws -> String {
            try await cluster.eventually("it is cut off") {
                try await client.get("/health/info").text.contains("cut_off")
            }
            let status = try cluster.directory.command("status \(client.urlOption)")
            return String(try #require(status.split(separator: "\n").first { $0.contains("is cut off") }))
        }
        try await cluster[0].create("shared", "x")
        try await cluster.converged(count: 1)
        try await count(is: 0)
        try cluster.stop(1)
        // The log may tell of the cut before the last write. It has a further line for each power of ten.
        for number in 1...10 { try await cluster[0].create("\(number)", "x") }
        // The node sends the row of a refused create again, but that is no further write.
        #expect(try await client.create("1", "x").status == 409)
        #expect(try await line().contains("with 10 writes"))
        try await cluster.eventually("the log tells") {
            try cluster.process(0).hasLogged("cut off", "unshared_writes=10")
        }
        let note = cluster.directory.appendingPathComponent("node-1.db.unshared").path
        try await cluster.eventually("the count is on the disk") {
            (try? String(contentsOfFile: note, encoding: .utf8))?.hasSuffix(" 10\n") == true
        }

        cluster.crash(0)
        try cluster.start(0)
        try await cluster.ready(0)
        try await cluster[0].create("d", "x")
        try await count(is: 11)
        #expect(try await line().contains("with at least 11 writes"))
        #expect(try await !cluster[0].info().synced)

        try cluster.start(1)
        try await count(is: 0)
        try await cluster.converged(count: 12)
        #expect(try await !client.get("/health/info").text.contains("cut_off"))
        try await cluster.eventually("the note is gone") { !FileManager.default.fileExists(atPath: note) }
    }
}
