import ACSCluster
import ACSRuntime
import Foundation
import Keys
import Logging
import Testing
import Transport
import TransportKit

@testable import ACSNodeConfiguration
@testable import AutoClusterSync
@testable import AutoClusterSyncNode

@Suite("Keys in the configuration and in the keyring file")
struct KeyringFileTests {
    private let old: ClusterKey
    private let new: ClusterKey

    init() throws { (old, new) = (try ClusterKey([UInt8](1...32)), try ClusterKey([UInt8](2...33))) }

    private func settings(_ cluster: String) throws -> Settings {
        let path = temporaryPath()
        try "cluster: { seeds: [], \(cluster) }".write(toFile: path, atomically: false, encoding: .utf8)
        defer { unlink(path) }
        return try Settings.resolve(["config": path])
    }

    @Test("encrypt_keys is a ring; a list that would open the node by accident is a fault, and shows no key")
    func configuration() throws {
        let (a, b) = (old.base64, new.base64)
        let ring = try settings("encrypt_keys: [\(b), \(a), clear], allow_clear: true")
        #expect(ring.cluster?.keyring.entries == [.sealed(new), .sealed(old), .clear] && ring.hasSecrets)
        for value in ["", "[]", "['']", "[null]", ",", "[\(a)x]", "[\(a), \(a)]", "[\(a)], encrypt_key: \(b)"] {
            let error = #expect(throws: ConfigurationError.self) {
                try settings("allow_clear: true, encrypt_keys: \(value)")
            }
            #expect(error.map { "\($0)".contains("cluster.encrypt_keys") && !"\($0)".contains(a) } == true, "\(value)")
        }
        #expect(throws: ConfigurationError.self) { try settings("encrypt_keys: [\(a), clear]") }
    }

    @Test("The file overrides the keys that it knows; another configured key, or a cut file, is an error")
    func precedence() throws {
        let (path, configured) = (temporaryPath(), Keyring(key: old))
        defer { unlink(path) }
        #expect(try KeyringFile.read(path, configured: configured) == nil)
        var file = KeyringFile(configured: configured)
        for _ in 0...KeyringFile.maxKnownCount {
            file = file.replacing(Keyring(key: try .random()), configured: configured)
        }
        file = file.replacing(Keyring(key: new), configured: configured)
        try file.write(to: path)
        let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? NSNumber
        #expect(mode?.intValue == 0o600)
        for key in [old, new] { #expect(try KeyringFile.read(path, configured: Keyring(key: key))?.ring.keys == [new]) }
        for key in [try ClusterKey.random(), nil] {
            #expect(throws: UnusableFile.self) { try KeyringFile.read(path, configured: Keyring(key: key)) }
        }
        chmod(path, 0o666)
        #expect(throws: UnusableFile.self) { try KeyringFile.read(path, configured: configured) }
        let bytes = KeyringFile(configured: configured).bytes
        #expect(bytes.indices.allSatisfy { KeyringFile(Array(bytes[..<$0])) == nil })
    }

    @Test("encrypt_key_file gives the key; a file without exactly one key is a fault, and shows no key")
    func keyFile() throws {
        let path = temporaryPath()
        defer { unlink(path) }
        let setting = "allow_clear: true, encrypt_key_file: \(path)"
        #expect(throws: ConfigurationError.self) { try settings(setting) }
        let longest = old.base64 + String(repeating: "\n", count: SettingsDraft.maxKeyFileBytes - old.base64.count)
        for text in ["", "clear", "\(old.base64)\n\(new.base64)", longest + "\n"] {
            try text.write(toFile: path, atomically: false, encoding: .utf8)
            let error = #expect(throws: ConfigurationError.self) { try settings(setting) }
            let message = error?.description ?? ""
            #expect(message.contains("cluster.encrypt_key_file") && !message.contains(old.base64))
        }
        try longest.write(toFile: path, atomically: false, encoding: .utf8)
        #expect(try settings(setting).cluster?.keyring.keys == [old])
        chmod(path, 0o640)
        #expect(try settings(setting).exposedFile == nil)
        chmod(path, 0o644)
        #expect(try settings(setting).exposedFile == path)
        for other in ["encrypt_key: \(old.base64)", "encrypt_keys: [\(old.base64)]"] {
            #expect(throws: ConfigurationError.self) { try settings("\(setting), \(other)") }
        }
    }

    @Test("A keyring file that cannot be written is reported")
    func unsaved() async throws {
        let settings = try settings("encrypt_key: \(old.base64), keyring_file: \(temporaryPath())/keys")
        let logger = Logger(label: "keys") { _ in SwiftLogNoOpLogHandler() }
        let keys = try NodeKeys(settings.node, try #require(settings.cluster), logger: logger)
        #expect(await !keys.save(KeyringFile(configured: Keyring(key: new))))
    }

    @Test("The commands send no key in clear, and take none as an argument")
    func arguments() async {
        for words in [["add", "-", "--url", "http://10.0.0.1:1"], ["add", new.base64], ["use", new.base64]] {
            let exit = await RootCommand.runHere(["keys"] + words)
            #expect(exit.status == 2 && !exit.text.contains(new.base64))
        }
    }
}
