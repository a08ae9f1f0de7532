import ACSStore
import AutoClusterSyncNode
import Foundation
import Keys
import Logging
import NIOCore
import Testing
import Transport
import TransportKit
import TransportUDP
import TransportZMQ

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import AutoClusterSync

@Suite("The configuration")
struct ConfigurationTests {
    @Test(
        "An empty file, comments only, and nulls say nothing",
        arguments: ["", "# nothing\n", "---\n", "~", "node:\n  name:\n"])
    func emptyFiles(text: String) throws {
        #expect(try readSettings(text) == SettingsDraft(transports: transports))
    }

    @Test("Without any configuration a node stands alone on port 8080 with ./todos.db")
    func defaults() throws {
        let settings = try Settings.resolve(flagValues(), hostName: "machine")
        #expect(settings == Settings(nodeName: "machine"))
        #expect(settings.http == Settings.HTTP(host: "::", port: 8080))
        #expect(settings.database.path == "./todos.db" && settings.database.synchronous == .full)
        #expect(settings.database.gcInterval == .seconds(10))
        #expect(settings.logLevel == .info && settings.cluster == nil)
    }

    @Test("The profile wan changes only the times that are not set")
    func profile() throws {
        func read(_ text: String) throws -> Settings { try readSettings(text).finished(hostName: "machine") }
        let plain = try read("cluster: { seeds: [a:1], profile: wan }")
        #expect(plain.database.gcInterval == .seconds(60) && plain.cluster?.restartTimeout == .seconds(2))
        #expect(plain.cluster?.joinTimeout == .seconds(10) && plain.cluster?.syncTimeout == .seconds(120))
        let set = try read(
            "node: { database: { collection_interval: 10 } }\ncluster: { join_timeout: 10, seeds: [a:1], profile: wan }"
        )
        #expect(plain.database.tombstoneRetention == .seconds(7 * 86_400))
        #expect(set.database.tombstoneRetention == .seconds(7 * 86_400))
        #expect(set.database.gcInterval == .seconds(10) && set.cluster?.restartTimeout == nil)
    }

    @Test("Every key is read")
    func everyKey() throws {
        let key = try ClusterKey.random()
        let text = """
            log_level: warn
            node:
              name: a node
              transport:
                kind: zmq
                bind_addr: "[::1]:0"
                advertise_addr: "example.org:7000"
                publish_addr: "[::]:0"
                publish_advertise_addr: "example.org:7001"
              http:
                host: "::"
                port: "0"
                hosts: [Todos.Example, "a_b"]
                cors: { origins: ["https://App.example:443", "http://[::1]:3000"] }
                base_path: /api/todos/
                admin: "127.0.0.1:0"
                drain: 2.5
                tls: { cert: a.pem, key: b.pem, client_ca: c.pem }
                tokens_file: tokens
                limits:
                  header_bytes: 1024
                  header_field_bytes: 1048576
                  header_count: 16
                  body_bytes: 16777216
                  body_timeout: 0.5
                  idle_timeout: 3600
                  stall_timeout: 2
                  tls_handshake_timeout: 3
                  connections: 1
                  h2_streams: 1000
              database: { path: /tmp/x y.db, synchronous: normal }
            cluster:
              seeds: ["a.example:1", "b.example.:2", "[fe80::1]:65535", "10.0.0.1:7946"]
              bootstrap: true
              join_timeout: 0.25
              sync_timeout: 3600
              encrypt_key: "\(key.base64)"
              allow_clear: true
            """
        let settings = try readSettings(text).finished(hostName: "machine")
        var cluster = NodeSettings.Cluster(transport: .zmq)
        cluster.bindAddress = HostAndPort(host: "::1", port: 0)
        cluster.advertiseAddress = HostAndPort(host: "example.org", port: 7000)
        cluster.transportValues["publish_addr"] = .address(HostAndPort(host: "::", port: 0))
        cluster.transportValues["publish_advertise_addr"] = .address(HostAndPort(host: "example.org", port: 7001))
        cluster.seeds = [
            HostAndPort(host: "a.example", port: 1), HostAndPort(host: "b.example.", port: 2),
            HostAndPort(host: "fe80::1", port: 65535),
            HostAndPort(host: "10.0.0.1", port: 7946),
        ]
        (cluster.isBootstrap, cluster.allowsClear) = (true, true)
        (cluster.joinTimeout, cluster.syncTimeout, cluster.encryptKey) = (.milliseconds(250), .seconds(3600), key)
        var expected = Settings(logLevel: .warning, nodeName: "a node", cluster: cluster)
        var limits = HTTPLimits()
        (limits.idleTimeout, limits.stallTimeout) = (.seconds(3600), .seconds(2))
        (limits.bodyTimeout, limits.handshakeTimeout) = (.milliseconds(500), .seconds(3))
        (limits.maximumHeaderFieldBytes, limits.maximumHeaderBytes) = (1 << 20, 1024)
        (limits.maximumHeaderCount, limits.maximumBodyBytes) = (16, 16 << 20)
        (limits.maximumConnections, limits.maximumStreams) = (1, 1000)
        expected.http = Settings.HTTP(
            host: "::", port: 0, hosts: ["Todos.Example", "a_b"],
            origins: ["https://app.example", "http://[::1]:3000"], basePath: "/api/todos",
            adminAddress: HostAndPort(host: "127.0.0.1", port: 0), drain: .milliseconds(2_500),
            tls: Settings.TLSFiles(certificate: "a.pem", key: "b.pem", clientCA: "c.pem"),
            tokens: .file("tokens"),
            limits: limits)
        (expected.database.path, expected.database.synchronous) = ("/tmp/x y.db", .normal)
        #expect(settings == expected)
    }

    @Test(
        "A bind address or a list of seeds makes a cluster, nothing else does",
        arguments: [
            ("node: { transport: { bind_addr: 'a:1' } }", "a:1"), ("node: { serf: { bind_addr: 'a:1' } }", "a:1"),
            ("cluster: { seeds: [] }", "[::]:7946"), ("cluster: { seeds: ['b:1'] }", "[::]:7946"),
            ("cluster: { seeds: }", nil), ("node: { transport: { kind: zmq } }", nil),
            ("node: { transport: { bind_addr: '' } }", nil), ("cluster: { join_timeout: 1 }", nil),
        ])
    func clusterMode(text: String, bindAddress: String?) throws {
        #expect(try readSettings(text).finished(hostName: "m").cluster?.bindAddress.description == bindAddress)
    }

    @Test("Flags beat the file, the file beats the defaults")
    func precedence() throws {
        let path = temporaryPath()
        try Data(originalText.utf8).write(to: URL(filePath: path))
        let flags = flagValues(
            config: path, port: "0", db: "/tmp/x.db", nodeName: "other", serfAddr: "127.0.0.2:1", transport: "zmq")
        let settings = try Settings.resolve(flags)
        #expect(settings.http.port == 0 && settings.database.path == "/tmp/x.db" && settings.nodeName == "other")
        #expect(settings.cluster?.bindAddress.description == "127.0.0.2:1" && settings.cluster?.transport == .zmq)
        #expect(settings.cluster?.seeds.map(\.description) == ["127.0.0.1:7946"])
    }

    @Test("Another transport ignores publish_addr with a warning; a -transport flag decides which one it is")
    func publishAddress() throws {
        let path = temporaryPath()
        let text = "node: {transport: {bind_addr: 'a:1', publish_addr: 'a:2'}}\ncluster: {allow_clear: true}"
        try Data(text.utf8).write(to: URL(filePath: path))
        let ignoring = try Settings.resolve(flagValues(config: path))
        let message = "node.transport.publish_addr (line 1): ignored, since only zmq has it and the transport is udp"
        #expect(ignoring.warnings.map(\.description) == [message] && ignoring.cluster?.transportValues == [:])
        #expect(try Settings.resolve(flagValues(publishAddr: "a:2")).warnings.map(\.location) == ["-publish-addr"])
        let chosen = try Settings.resolve(flagValues(config: path, transport: "zmq"))
        #expect(chosen.cluster?.publishAddress?.description == "a:2")
        let flag = try Settings.resolve(
            flagValues(config: path, transport: "zmq", publishAddr: "b:0"))
        #expect(flag.cluster?.publishAddress?.description == "b:0" && flag.cluster?.bindAddress.description == "a:1")
        #expect(try Settings.resolve(flagValues(bindAddr: "[::1]:1", transport: "zmq")).cluster?.publishAddress == nil)
        for flags in [
            flagValues(transport: "zmq", publishAddr: "a"),
            flagValues(bindAddr: "a:2", transport: "zmq", publishAddr: "a:2"),
        ] {
            let error = #expect(throws: ConfigurationError.self) { try Settings.resolve(flags) }
            #expect(error?.faults.map(\.location) == ["-publish-addr"], "\(flags)")
        }
    }

    @Test(
        "A cluster that others reach needs a key, or the word that it needs none",
        arguments: [
            ("0.0.0.0:1", nil, false), ("10.0.0.1:1", nil, false), ("[::]:1", nil, false), ("a:1", nil, false),
            ("127.0.0.1:1", nil, true), ("[::1]:1", nil, true), ("localhost:1", nil, true),
            ("127.0.0.1:1", "0.0.0.0:2", false), ("127.0.0.1:1", "localhost:2", true),
        ] as [(String, String?, Bool)])
    func clearClusters(bindAddress: String, publishAddress: String?, isFine: Bool) throws {
        let path = temporaryPath()
        func faults(_ cluster: String) throws -> [ConfigurationFault] {
            let publishes = publishAddress.map { ", publish_addr: '\($0)'" } ?? ""
            let text = "node: {transport: {kind: zmq, bind_addr: '\(bindAddress)'\(publishes)}}\ncluster: {\(cluster)}"
            try Data(text.utf8).write(to: URL(filePath: path))
            do throws(ConfigurationError) {
                _ = try Settings.resolve(flagValues(config: path))
                return []
            } catch {
                return error.faults
            }
        }
        for cluster in ["", "allow_clear: false"] {
            let found = try faults(cluster)
            #expect(found.map(\.location) == (isFine ? [] : ["cluster.encrypt_key"]))
            #expect(
                found.allSatisfy { $0.message.contains("-keygen") && $0.message.contains("cluster.allow_clear: true") })
        }
        #expect(try faults("allow_clear: true").isEmpty)
        #expect(try faults("encrypt_key: '\(try ClusterKey(Array(0..<32)).base64)'").isEmpty)
    }

    @Test("A key is the standard's base64, with one text for each value")
    func keyTexts() throws {
        for seed in 0..<70 {
            let bytes = (0..<32).map { UInt8(truncatingIfNeeded: $0 &* 37 &+ seed) }
            let key = try ClusterKey(bytes)
            #expect(key.base64 == Data(bytes).base64EncodedString() && key.bytes == bytes)
            #expect(ClusterKey(base64: key.base64) == key)
        }
        let text = try ClusterKey([UInt8](repeating: 0xff, count: 32)).base64
        #expect(text.hasSuffix("/8="))
        let unpadded = String(text.dropLast())
        let short = String(text.dropLast(4))
        var others: [String] = ["", " \(text)", "\(text)\n", "\(text)=", "\(text)\0", "AAAA\(text)", "\(text)AAAA"]
        others += [unpadded, "\(unpadded)\0", short, "\(short)////", "\(text.dropLast(2))9=", "é\(text.dropFirst(2))"]
        others.append(text.replacing("/", with: "_"))
        for other in others {
            #expect(ClusterKey(base64: other) == nil, "\(other)")
        }
        #expect(try ClusterKey.random() != ClusterKey.random())
    }

    @Test("A transport may have settings that this program has never heard of")
    func foreignSettings() throws {
        let transports = TransportRegistry([.udp, foreign])
        let text = "node: {transport: {kind: carrier, bind_addr: 'a:1', loft: ROOF, way_station: 'b:2'}}"
        let draft = try SettingsDraft(yaml: text, transports: transports)
        let expected: [String: TransportValue] = [
            "loft": .text("ROOF"), "way_station": .address(HostAndPort(host: "b", port: 2)),
        ]
        #expect(draft.transport == foreign && draft.cluster.transportValues == expected)
        let error = #expect(throws: ConfigurationError.self) {
            try SettingsDraft(yaml: "node: {transport: {kind: carrier, loft: 'no'}}", transports: transports)
        }
        #expect(error?.description == "node.transport.loft (line 1): expected capitals, found \"no\"")
    }
}

/// A transport of somebody else.
private let foreign = TransportPlugin(
    kind: "carrier",
    options: [
        TransportOption(
            "loft", .text(expectation: "capitals", accepts: { $0.allSatisfy(\.isUppercase) }), help: "Where it lives."),
        TransportOption("way_station", .address, help: "Where it rests."),
    ]
) { _ throws(TransportError) in
    throw .failed(reason: "it has flown away")
}
