import AutoClusterSyncNode
import Foundation
import Keys
import Testing

@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Configuration files of the last release")
struct ReleasedConfigurationTests {
    private let releases = GeneratedDocument.root.appending(path: "Tests/Releases")

    private func resolve(_ text: String) throws -> Settings {
        let path = temporaryPath()
        try Data(text.utf8).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        return try Settings.resolve(flagValues(config: path))
    }

    @Test("Every file that the release has shipped loads")
    func shippedFiles() throws {
        let paths = try FileManager.default.subpathsOfDirectory(atPath: releases.path).filter { $0.hasSuffix(".yaml") }
        #expect(paths.contains("0.8.0/configs/reference.yaml"))
        for path in paths.sorted() {
            #expect(throws: Never.self, "\(path)") {
                try Settings.resolve(flagValues(config: releases.appending(path: path).path))
            }
        }
    }

    @Test("A copy of the reference file keeps the guards that were filled in")
    func filledReference() throws {
        let text = try String(contentsOf: releases.appending(path: "0.8.0/configs/reference.yaml"), encoding: .utf8)
        let filled = try readSettings(
            text.replacing("    token: null\n", with: "    token: abcdefghijklmnop\n")
                .replacing("      cert: null\n", with: "      cert: a\n").replacing(
                    "      key: null\n", with: "      key: b\n"))
        #expect(filled.token != nil && filled.tokensFile == nil)
        #expect(filled.certificate == "a" && filled.certificateKey == "b" && filled.clientCA == nil)
        let quoted = text.replacing("    token: null\n", with: "    token: \"\"\n")
        #expect(settingsFaults(quoted).map(\.location) == ["node.http.token"])
    }

    @Test("An empty encrypt_key is no key, and needs allow_clear beyond loopback", arguments: ["", "''", "\"\""])
    func emptyKey(empty: String) throws {
        func text(_ host: String, _ more: String = "") -> String {
            "node: { transport: { bind_addr: '\(host):7946' } }\ncluster: { encrypt_key: \(empty), \(more) }"
        }
        let local = try #require(try resolve(text("127.0.0.1")).cluster)
        #expect(local.encryptKey == nil)
        let error = #expect(throws: ConfigurationError.self) { try resolve(text("0.0.0.0")) }
        #expect(error?.faults.map(\.location) == ["cluster.encrypt_key"])
        #expect(error?.faults.first?.message.contains("cluster.allow_clear: true") == true)
        #expect(try resolve(text("0.0.0.0", "allow_clear: true")).cluster?.allowsClear == true)
    }
}
