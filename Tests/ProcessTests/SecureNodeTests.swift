import ACSTestSupport
import Foundation
import Testing

/// Real nodes with TLS and tokens. Their clients are programs that share no code with them.
@Suite("TLS, tokens and SIGHUP", .serialized)
struct SecureNodeTests {
    private static let httpVersions = [("--http1.1", "1.1"), ("--http2", "2")]
    private static let token = "first-of-the-tokens"

    private let files: TestCertificates
    private let port: Int

    init() throws {
        files = try TestCertificates()
        try files.selfSigned("first")
        port = try FreePorts.take(1)[0]
    }

    private var url: String { "https://127.0.0.1:\(port)" }

    @Test("curl can read and write over HTTP/1.1 and over HTTP/2", arguments: Self.httpVersions)
    func operations(option: String, version: String) async throws {
        let node = try await start("tls: { cert: first.pem, key: first.key }", cluster: true)
        let options = trust("first") + [option]
        let json = ["--header", "Content-Type: application/json", "--data", #"{"extern_id":"a/b","todo":"x"}"#]
        let created = try await Curl.get("\(url)/todos", options + json)
        #expect(created.status == 201 && created.version == version)
        #expect(created.headers["location"] == "/todos/by-extern-id/a%2Fb")
        #expect(created.headers["date"]?.hasSuffix(" GMT") == true)
        #expect(try await Curl.get("\(url)/todos", options + json).status == 409)
        let put = ["--request", "PUT", "--data", #"{"completed":true}"#, "--header", "Content-Type: application/json"]
        #expect(
            try await Curl.get("\(url)/todos/by-extern-id/a%2Fb", options + put).body.contains("\"completed\":true"))
        let head = try await Curl.get("\(url)/todos/1", options + ["--head"])
        let get = try await Curl.get("\(url)/todos/1", options)
        #expect(head.status == 200 && head.body.isEmpty && head.headers["content-length"] == "\(get.body.utf8.count)")
        #expect(try await Curl.get("\(url)/todos", options).body == "[\(get.body.dropLast())]\n")
        let long = try files.write(String(repeating: " ", count: 3 << 20), to: "long")
        let tooLong = try await Curl.get("\(url)/todos", options + ["--data-binary", "@\(long)", "--header", json[1]])
        #expect(tooLong.status == 413 && tooLong.exit == 0)
        let unsized = ["--data-binary", "@\(long)", "--header", json[1], "--header", "Transfer-Encoding: chunked"]
        #expect(try await Curl.get("\(url)/todos", options + unsized).status == 413)
        #expect(try await Curl.get("\(url)/nope", options).status == 404)
        #expect(try await Curl.get("\(url)/todos/1", options + ["--request", "DELETE"]).status == 204)
        let info = try await Curl.get("\(url)/health/info", options)
        #expect(info.body.contains("\"http\":\"\(url)\""), "\(info.body)")
        node.stop()
    }

    @Test("TLS 1.2 and 1.3 are accepted; older versions are refused, and this machine needs none")
    func versions() async throws {
        let node = try await start("tls: { cert: first.pem, key: first.key }")
        for (version, isSpoken) in [("1.0", false), ("1.1", false), ("1.2", true), ("1.3", true)] {
            let old = ["--tlsv1", "--tls-max", version, "--ciphers", "DEFAULT@SECLEVEL=0"]
            let answer = try await Curl.get(
                "\(url)/health/ready", trust("first") + (isSpoken ? ["--tls-max", version] : old))
            #expect((answer.status == 200) == isSpoken, "\(version): \(answer)")
            #expect(isSpoken || answer.complaint.contains("alert protocol version"), "\(answer)")
        }
        #expect(try await Curl.get("http://127.0.0.1:\(port)/todos").status == 200)
        node.stop()
    }

    @Test("where clients need a certificate, a request in clear is refused at once")
    func measuredClear() async throws {
        let own = trust("first") + ["--cert", files.path("first.pem"), "--key", files.path("first.key")]
        let node = try await start("tls: { cert: first.pem, key: first.key, client_ca: first.pem }", readyOptions: own)
        let start = ContinuousClock.now
        let plain = try await Curl.get("http://127.0.0.1:\(port)/health/ready")
        #expect(plain.status == 0 && ContinuousClock.now - start < .seconds(5))
        node.stop()
    }

    @Test("After SIGHUP new connections use the new files, old connections go on, and unusable files change nothing")
    func reload() async throws {
        let tokens = try files.write("\(Self.token)\n", to: "tokens")
        let node = try await start(
            "tls: { cert: in-use.pem, key: in-use.key }, tokens_file: tokens", certificate: "first")
        let old = try TLSConnection(port: port, in: files.directory, ["-quiet"])
        let request = "GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n"
        func answers(_ count: Int) async throws {
            try old.send(request)
            try await node.eventually("the old connection answers \(count) times") {
                old.output.components(separatedBy: "ready\"}").count == count + 1
            }
        }
        try await answers(1)
        try await node.eventually("the first certificate is shown") { try await shown() == pem("first") }

        try files.selfSigned("second")
        try use("second")
        node.signal(SIGHUP)
        try await node.eventually("the second certificate is shown") { try await shown() == pem("second") }
        try await answers(2)
        #expect(try await Curl.get("\(url)/health/ready", trust("second")).status == 200)
        #expect(try await Curl.get("\(url)/health/ready", trust("first")).status == 0)

        // The node reads the tokens after the certificate. Once the new token works, it has tried the broken file.
        for (number, name) in ["in-use.key", "in-use.pem"].enumerated() {
            _ = try files.write("broken", to: name)
            try Data("next-of-the-tokens-\(number)\n".utf8).write(to: URL(fileURLWithPath: tokens))
            node.signal(SIGHUP)
            let bearer = ["--oauth2-bearer", "next-of-the-tokens-\(number)"]
            try await node.eventually("the tokens are new") {
                try await Curl.get("\(url)/todos", trust("second") + bearer).status == 200
            }
            #expect(try await shown() == pem("second"))
        }
        let last = ["--oauth2-bearer", "next-of-the-tokens-0"]
        #expect(try await Curl.get("\(url)/todos", trust("second") + last).status == 401)
        try await answers(3)
        #expect(old.isOpen)
        node.stop()
    }

    @Test(
        "Clients need a certificate of the configured CA, also after SIGHUP has brought another CA",
        arguments: Self.httpVersions)
    func clientCertificates(option: String, version: String) async throws {
        for name in ["ca", "other-ca"] {
            try files.selfSigned(name)
            try files.openssl(
                [
                    "req", "-x509", "-nodes", "-days", "2", "-subj", "/CN=client of \(name)", "-newkey", "rsa:2048",
                    "-addext", "basicConstraints=critical,CA:FALSE", "-CA", files.path("\(name).pem"), "-CAkey",
                    files.path("\(name).key"), "-keyout", files.path("\(name)-client.key"), "-out",
                    files.path("\(name)-client.pem"),
                ])
        }
        try FileManager.default.copyItem(atPath: files.path("ca.pem"), toPath: files.path("client-ca.pem"))
        func client(_ ca: String) -> [String] {
            trust("first") + [
                option, "--cert", files.path("\(ca)-client.pem"), "--key", files.path("\(ca)-client.key"),
            ]
        }
        let node = try await start(
            "tls: { cert: first.pem, key: first.key, client_ca: client-ca.pem }", readyOptions: client("ca"))
        for options in [trust("first") + [option], client("other-ca")] {
            let answer = try await Curl.get("\(url)/health/ready", options)
            #expect(answer.exit != 0 && answer.status == 0, "\(answer)")
        }
        #expect(try await Curl.get("\(url)/todos", client("ca")).status == 200)
        try files.write(try String(contentsOfFile: files.path("other-ca.pem"), encoding: .utf8), over: "client-ca.pem")
        node.signal(SIGHUP)
        try await node.eventually("clients of the new CA get in") {
            try await Curl.get("\(url)/todos", client("other-ca")).status == 200
        }
        #expect(try await Curl.get("\(url)/todos", client("ca")).status == 0)
        node.stop()
    }

    @Test(
        "Clients may have every kind of key that docs/internals/security.md names, and an intermediate CA, but no old cipher"
    )
    func kinds() async throws {
        func client(_ name: String, _ key: [String], of ca: String, isCA: Bool = false) throws -> [String] {
            try files.openssl(
                ["req", "-x509", "-nodes", "-days", "2", "-subj", "/CN=\(name)", "-newkey"] + key + [
                    "-addext", "basicConstraints=critical,CA:\(isCA ? "TRUE" : "FALSE")", "-CA",
                    files.path("\(ca).pem"), "-CAkey", files.path("\(ca).key"), "-keyout", files.path("\(name).key"),
                    "-out",
                    files.path("\(name).pem"),
                ])
            return trust("server") + ["--cert", files.path("\(name).pem"), "--key", files.path("\(name).key")]
        }
        try files.selfSigned("server", key: ["rsa:2048"])
        try files.selfSigned("root")
        _ = try client("between", ["ed25519"], of: "root", isCA: true)
        let cas = try ["between", "root"].map { try String(contentsOfFile: files.path("\($0).pem"), encoding: .utf8) }
        _ = try files.write(cas.joined(), to: "cas.pem")
        let first = try client("first-client", ["rsa:2048"], of: "between")
        let node = try await start(
            "tls: { cert: server.pem, key: server.key, client_ca: cas.pem }", readyOptions: first)
        var kinds = [["ed25519"], ["rsa:3072"]]
        kinds += ["prime256v1", "secp384r1", "secp521r1"].map { ["ec", "-pkeyopt", "ec_paramgen_curve:\($0)"] }
        for (number, kind) in kinds.enumerated() {
            for ca in ["root", "between"] {
                let options = try client("\(ca)-\(number)", kind, of: ca)
                for version in ["1.2", "1.3"] {
                    let answer = try await Curl.get("\(url)/health/ready", options + ["--tls-max", version])
                    #expect(answer.status == 200, "\(kind) of \(ca), TLS \(version): \(answer.complaint)")
                }
            }
        }
        for (cipher, isSpoken) in [
            ("ECDHE-RSA-AES128-GCM-SHA256", true), ("ECDHE-RSA-CHACHA20-POLY1305", true), ("AES128-GCM-SHA256", false),
            ("AES256-SHA", false), ("ECDHE-RSA-AES128-SHA", false),
        ] {
            let options = ["--tls-max", "1.2", "--ciphers", "\(cipher):@SECLEVEL=0"]
            let answer = try await Curl.get("\(url)/health/ready", first + options)
            #expect((answer.status == 200) == isSpoken, "\(cipher): \(answer.complaint)")
        }
        node.stop()
    }

    @Test("With tokens every request needs one, except for readiness", arguments: Self.httpVersions)
    func tokens(option: String, version: String) async throws {
        let node = try await start("tls: { cert: first.pem, key: first.key }, token: \(Self.token)")
        let options = trust("first") + [option]
        for method in [[], ["--head"]] {
            let answer = try await Curl.get("\(url)/todos", options + method)
            #expect(answer.status == 401 && answer.version == version)
            #expect(answer.headers["www-authenticate"] == "Bearer realm=\"auto-cluster-sync\"")
            for (token, status) in [("wrong-token-of-a-client", 401), (Self.token, 200)] {
                let bearer = ["--oauth2-bearer", token]
                #expect(try await Curl.get("\(url)/todos", options + method + bearer).status == status)
            }
            #expect(try await Curl.get("\(url)/health/ready", options + method).status == 200)
        }
        let long = try files.write(String(repeating: " ", count: 3 << 20), to: "long")
        let refused = try await Curl.get("\(url)/todos", options + ["--data-binary", "@\(long)"])
        #expect(refused.status == 401 && refused.exit == 0)
        #expect(!node.output.contains(Self.token))
        node.stop()
    }

    @Test(
        "SIGHUP does no harm to a node that has no files to read again, alone or in a cluster",
        arguments: [false, true])
    func harmless(cluster: Bool) async throws {
        let node = try await start("", cluster: cluster)
        for _ in 0..<3 {
            node.signal(SIGHUP)
            #expect(try await Curl.get("http://127.0.0.1:\(port)/health/ready").status == 200)
        }
        node.stop()
    }

    @Test("SIGHUP does no harm to a node that is still opening its database")
    func early() async throws {
        try configure("")
        let database = SQLiteFile(files.path("node.db"))
        try database.run(SQLiteFile.seedSchema)
        var node: NodeProcess?
        // The lock has to last less than the 5 s that a node waits for another program.
        try await database.locked {
            let started = try NodeProcess(["-config", "node.yaml"], in: files.directory, log: "node.log")
            node = started
            try await started.eventually("the node takes the signal") {
                let status = try String(contentsOfFile: "/proc/\(started.pid)/status", encoding: .utf8)
                let masks = status.split(separator: "\n").filter { $0.hasPrefix("SigIgn") || $0.hasPrefix("SigCgt") }
                return masks.contains { line in
                    line.split(separator: "\t").last.flatMap { UInt64($0, radix: 16) }.map { $0 & 1 == 1 } ?? false
                }
            }
            started.signal(SIGHUP)
        }
        let started = try #require(node)
        try await started.ready(at: HTTPClient(port: port))
        started.stop()
    }

    @Test("Unusable files end the start before the database is created")
    func unusableFiles() throws {
        try files.selfSigned("second")
        _ = try files.write("no secret\n", to: "text")
        for http in [
            "tls: { cert: none.pem, key: first.key }", "tls: { cert: first.pem, key: second.key }",
            "tls: { cert: first.pem, key: first.key, client_ca: text }", "tokens_file: text",
        ] {
            try configure(http)
            let node = try NodeProcess(["-config", "node.yaml"], in: files.directory, log: "\(UUID().uuidString).log")
            #expect(node.waitForExit() == NodeProcess.Exit(status: 1, wasSignal: false))
            #expect(!FileManager.default.fileExists(atPath: files.path("node.db")))
        }
    }

    private func trust(_ name: String) -> [String] { ["--cacert", files.path("\(name).pem")] }

    private func pem(_ name: String) throws -> String {
        try String(contentsOfFile: files.path("\(name).pem"), encoding: .utf8).trimmingCharacters(in: .newlines)
    }

    /// Copies a certificate and its key to the files that the node reads.
    private func use(_ name: String) throws {
        for suffix in ["pem", "key"] {
            try files.write(
                try String(contentsOfFile: files.path("\(name).\(suffix)"), encoding: .utf8), over: "in-use.\(suffix)")
        }
    }

    /// The certificate that the node shows on a new connection.
    private func shown() async throws -> String? {
        let connection = try TLSConnection(port: port, in: files.directory)
        var shown: Substring?
        try await eventually("a certificate is shown") {
            shown = connection.output.firstMatch(of: /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/)?.0
            return shown != nil
        }
        return shown.map(String.init)
    }

    private func configure(_ http: String, cluster: Bool = false) throws {
        let address = cluster ? "\n  transport: { bind_addr: \"127.0.0.1:0\" }" : ""
        let more = http.isEmpty ? "" : ", \(http)"
        let yaml = """
            node:
              http: { host: 127.0.0.1, port: \(port)\(more) }
              database: { path: node.db }\(address)
            """
        _ = try files.write(yaml, to: "node.yaml")
    }

    /// Starts a node and waits until it is ready.
    ///
    /// - Parameter certificate: copied, with its key, to the files `in-use.pem` and `in-use.key` before the start.
    private func start(
        _ http: String, cluster: Bool = false, certificate: String? = nil, readyOptions: [String]? = nil
    ) async throws -> NodeProcess {
        if let certificate { try use(certificate) }
        try configure(http, cluster: cluster)
        let node = try NodeProcess(["-config", "node.yaml"], in: files.directory, log: "node.log")
        let address = http.contains("tls:") ? url : "http://127.0.0.1:\(port)"
        try await node.eventually("the node is ready") {
            try await Curl.get("\(address)/health/ready", readyOptions ?? trust("first")).status == 200
        }
        return node
    }
}

extension TestCertificates {
    /// Replaces a file at once, as `mv` does: a reader gets either the old file or the new one.
    fileprivate func write(_ text: String, over name: String) throws {
        try Data(text.utf8).write(to: directory.appendingPathComponent(name), options: .atomic)
    }
}
