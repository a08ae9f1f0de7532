import ACSTestSupport
import Foundation
import Testing

@Suite("Backup and restore", .serialized, .timeLimit(.minutes(5)))
struct BackupTests {
    @Test("a restored node gets later deletes; with --new-cluster it goes back in time, and old nodes stay apart")
    func restore() async throws {
        let cluster = try TestCluster(3, transport: "udp", seeds: { _ in [0, 1] }, joinTimeout: 2)
        let directory = cluster.directory
        for index in 0...1 { try cluster.start(index) }
        try await cluster.settled()
        for key in ["kept", "deleted"] { try await cluster[0].create(key, "x") }
        try await cluster.converged(count: 2)
        let saved = try directory.command("backup saved.db --json \(cluster[0].client.urlOption)")
        #expect(saved.contains(try await cluster[1].info().fingerprint))
        try await cluster[1].delete("deleted")
        try await cluster.converged(count: 1)

        try directory.command("restore saved.db node-3.db")
        try cluster.start(2)
        try await cluster.allReady()
        #expect(try await cluster[2].todos().map(\.extern_id) == ["kept"])
        try await cluster.converged(count: 1)
        try await cluster.founded(2..<3)

        for index in 0...2 { try cluster.stop(index) }
        for index in 0...1 { try cluster.removeDatabase(index) }
        try directory.command("restore saved.db node-1.db --new-cluster")
        for index in 0...1 { try cluster.start(index) }
        try await cluster.settled()
        try await cluster.converged(count: 2)
        try cluster.start(2)
        try await cluster.ready(2)
        #expect(try await cluster[2].todo("deleted") == nil)
        #expect(try await cluster[0].todo("deleted") != nil)
        #expect(try directory.command("verify saved.db --json") == saved)
    }

    @Test("no command replaces a file, accepts a damaged backup, or leaves a file behind when it fails")
    func refusals() async throws {
        let single = try SingleNode()
        let (directory, url) = (single.directory, single.client.urlOption)
        try directory.command("backup new.db \(url)", status: 1)
        try directory.command("backup new.db --url ftp://localhost", status: 2)
        let node = try await single.run(single.http())
        _ = try await single.client.create("a", "the text as it was")
        try directory.command("backup saved.db \(url)")
        try directory.command("check node.db")
        for line in ["backup saved.db \(url)", "restore saved.db node.db", "verify node.db", "check node.yaml"] {
            try directory.command(line, status: 1)
        }
        try FileDamage.flip("the text as it was", in: directory.path + "/saved.db")
        for line in ["verify saved.db", "check saved.db", "restore saved.db new.db"] {
            try directory.command(line, status: 1)
        }
        node.stop()
        let names = try FileManager.default.contentsOfDirectory(atPath: directory.path).filter { !$0.hasSuffix(".log") }
        #expect(names.sorted() == ["node.db", "node.db-admin-token", "node.yaml", "saved.db"])
    }

    @Test("a backup goes over TLS with a client certificate and an admin token, which SIGHUP replaces")
    func credentials() async throws {
        let (single, files) = (try SingleNode(), try TestCertificates())
        try files.selfSigned("node")
        let (pem, key) = (files.path("node.pem"), files.path("node.key"))
        let tokens = try files.write("the-first-admin-token", to: "tokens")
        let node = try single.start(
            single.http(", admin_tokens_file: \(tokens), tls: { cert: \(pem), key: \(key), client_ca: \(pem) }"))
        let (url, tls) = ("https://127.0.0.1:\(single.port)", ["--cacert", pem, "--cert", pem, "--key", key])
        let options = "--url \(url) " + tls.joined(separator: " ")
        try await node.eventually("ready") { try await Curl.get("\(url)/health/ready", tls).status == 200 }
        try single.directory.command("backup a.db \(options)", status: 1)
        try single.directory.command(
            "backup a.db --url \(url) --cert \(pem) --key \(key) --token-file \(tokens)", status: 1)
        try single.directory.command("backup a.db \(options) --token-file \(tokens)")
        _ = try files.write("the-second-admin-token", to: "tokens")
        node.signal(SIGHUP)
        try await node.eventually("the old token is refused") {
            try await Curl.get("\(url)/admin/export", tls + ["--oauth2-bearer", "the-first-admin-token"]).status == 401
        }
        try single.directory.command("backup b.db \(options) --token-file \(tokens)")
    }
}
