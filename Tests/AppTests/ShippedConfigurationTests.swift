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

@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import AutoClusterSync

@Suite("Configuration files that are shipped")
struct ShippedConfigurationTests {
    @Test("The file of the original service starts a UDP node unchanged")
    func originalFile() throws {
        let settings = try readSettings(originalText).finished(hostName: "machine")
        var cluster = NodeSettings.Cluster(transport: .udp)
        cluster.bindAddress = HostAndPort(host: "127.0.0.1", port: 7946)
        cluster.seeds = [HostAndPort(host: "127.0.0.1", port: 7946)]
        var expected = Settings(nodeName: "node-1", cluster: cluster)
        expected.database.path = "./todos-node1.db"
        #expect(settings == expected)
    }

    @Test("Every shipped file is read without a fault")
    func shippedFiles() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: configs.path).filter { $0.hasSuffix(".yaml") }
        let others = transports.kinds.dropFirst().map { "local_\($0)" }
        let locals = (["local"] + others).flatMap { name in (1...3).map { "\(name)_\($0).yaml" } }
        #expect(Set(names) == Set(locals + ["reference.yaml", "collections.yaml"]))
        for name in names {
            let settings = try Settings.resolve(flagValues(config: configs.appending(path: name).path))
            guard let cluster = settings.cluster else { continue }
            #expect(settings.collections.map(\.name) == ["products"])
            // `make run` finds its files by what they say.
            let prefix = cluster.transport == transports.standard ? "local_" : "local_\(cluster.transport.kind)_"
            #expect(name.hasPrefix(prefix))
        }
    }

    @Test("The three local files make one cluster", arguments: 1...3)
    func localFiles(number: Int) throws {
        let path = configs.appending(path: "local_\(number).yaml").path
        let settings = try Settings.resolve(flagValues(config: path))
        let cluster = try #require(settings.cluster)
        #expect(settings.nodeName == "node-\(number)" && settings.http.port == UInt16(8079 + number))
        #expect(settings.database.path == "./todos-node\(number).db" && cluster.transport == .udp)
        #expect(cluster.bindAddress == HostAndPort(host: "127.0.0.1", port: UInt16(7945 + number)))
        #expect(cluster.seeds.map(\.description) == ["127.0.0.1:7946", "127.0.0.1:7947", "127.0.0.1:7948"])
    }

    @Test("The three local files for ZeroMQ make another cluster, which shares no name, port or file with the first")
    func localFilesForZMQ() throws {
        var seen: [String] = []
        for number in 1...3 {
            for name in ["local", "local_zmq"] {
                let path = configs.appending(path: "\(name)_\(number).yaml").path
                let settings = try Settings.resolve(flagValues(config: path))
                let cluster = try #require(settings.cluster)
                seen += [settings.nodeName, settings.database.path, "\(settings.http.port)"]
                seen += [cluster.bindAddress, cluster.publishAddress].compactMap { $0?.port.description }
                guard name == "local_zmq" else { continue }
                #expect(cluster.transport == .zmq && cluster.publishAddress?.port == UInt16(7965 + number))
                #expect(cluster.seeds.map(\.description) == ["127.0.0.1:7956", "127.0.0.1:7957", "127.0.0.1:7958"])
                #expect(cluster.seeds.contains(cluster.bindAddress))
            }
        }
        #expect(Set(seen).count == seen.count, "\(seen)")
    }

    @Test("Every shipped file works over every transport with only its kind changed")
    func changedKind() throws {
        func content(_ path: String) throws -> String {
            try String(contentsOf: configs.appending(path: path), encoding: .utf8)
        }
        /// The block below `header` in a file for Compose or Kubernetes.
        func block(_ path: String, _ header: String) throws -> String {
            let lines = try content(path).split(separator: "\n").drop { !$0.hasSuffix(header) }.dropFirst()
            return lines.prefix { $0.hasPrefix("    ") }.joined(separator: "\n")
        }
        var texts = try FileManager.default.contentsOfDirectory(atPath: configs.path).filter {
            $0 != "collections.yaml"
        }.map(content)
        texts += [try block("../deploy/compose.yaml", "content: |"), try block("../deploy/kubernetes.yaml", "yaml: |")]
        texts.append(
            try content("../deploy/debian/config.yaml").replacing("\n#cluster:", with: "\ncluster:\n  seeds: []"))
        texts.append(originalText.replacing("node:\n", with: "node:\n  transport:\n    kind: udp\n"))
        for text in texts {
            let before = try readSettings(text)
            let kind = try #require(before.transport, "\(text)").kind
            for plugin in transports.plugins where plugin.kind != kind {
                var expected = before
                expected.transport = plugin
                expected.cluster.transportValues = [:]
                var changed = try readSettings(text.replacing("kind: \(kind)", with: "kind: \(plugin.kind)"))
                #expect(changed.settings.warnings.count == before.cluster.transportValues.count)
                changed.settings.warnings = []
                #expect(changed == expected, "\(text)")
            }
        }
    }

    /// The file is generated from `SettingsTable`, so this test holds the table's defaults equal to those of `Settings`.
    @Test("The reference file says what the defaults are")
    func referenceFile() throws {
        let path = configs.appending(path: "reference.yaml").path
        var defaults = Settings(nodeName: "m")
        defaults.declarationFiles = [path]
        defaults.locator = FileLocator(configuration: path)
        #expect(try Settings.resolve(flagValues(config: path), hostName: "m") == defaults)
        var cluster = NodeSettings.Cluster(transport: .udp)
        cluster.bindAddress = HostAndPort(host: "127.0.0.1", port: 7946)
        #expect(try Settings.resolve(flagValues(config: path, bindAddr: "127.0.0.1:7946")).cluster == cluster)
    }
}

private let configs = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../configs").standardized
