import ACSRuntime
import AutoClusterSyncNode
import Foundation
import Keys
import Testing
import TransportKit

@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Configuration as people write it")
struct ConfigurationFormsTests {
    private static let key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="

    @Test("Durations are seconds, or have units")
    func durations() {
        let milliseconds: [String: Int] = [
            "10": 10_000, "010": 10_000, "1e3": 1_000_000, "+.5": 500, "1.500": 1_500, "0x10": 16_000,
            "1_000": 1_000_000, "30s": 30_000, "30 S": 30_000, "500ms": 500, "1m30s": 90_000, "1H 30M": 5_400_000,
            "1.5h": 5_400_000, "2 minutes": 120_000, "7d": 604_800_000, "1w": 604_800_000, "PT1M": 60_000, "5us": 1,
        ]
        for (text, value) in milliseconds {
            #expect(ValueRule.longSeconds.read(text) == .milliseconds(value), "\(text)")
        }
        for text in ["0s", "-1s", "s", "1m30", "30s1m", "1M", "1,5s", "1:30", "1y", "366d", "1e999", "inf", "1..2s"] {
            #expect(ValueRule.longSeconds.read(text) == nil, "\(text)")
        }
        for text in ["0", "0s", "0.0"] { #expect(ValueRule.secondsOrNone.read(text) == .zero) }
    }

    @Test("Whole numbers have the spellings of YAML, and sizes have units too")
    func numbers() {
        let (count, size) = (ValueRule.count(0...1 << 40), ValueRule.bytes(0...1 << 40))
        let counts = [
            "010": 10, "1e3": 1_000, "0x10": 16, "0o17": 15, "1_000": 1_000, "+80": 80, "80.0": 80, " 8\n": 8,
        ]
        for (text, value) in counts { #expect(count.read(text) == value && size.read(text) == value, "\(text)") }
        let sizes: [String: Int] = [
            "64KiB": 65_536, "64 KB": 64_000, "64kb": 64_000, "64k": 65_536, "1Mi": 1_048_576, "1.5G": 1_610_612_736,
            "2MB": 2_000_000, "1.005kB": 1_005, "2048 bytes": 2_048,
        ]
        for (text, value) in sizes { #expect(size.read(text) == value && count.read(text) == nil, "\(text)") }
        for text in ["", "1.5", "10.000", "1,000", "1 000", "-1", "0x-1", "1e30", "1.5B", "KiB", "1KiB2", "1kbit", "٣"]
        {
            #expect(count.read(text) == nil && size.read(text) == nil, "\(text)")
        }
    }

    @Test("A form gives the same settings as its plain spelling")
    func forms() throws {
        let home = try #require(Environment["HOME"])
        let forms: [(key: String, plain: String, others: [String])] = [
            ("cluster.bootstrap", "true", ["True", "TRUE", "yes", "On", "y", "1", "'true'", "!!bool true"]),
            ("cluster.bootstrap", "false", ["False", "NO", "off", "n", "0"]),
            ("cluster.join_timeout", "45", ["'45'", "\"45s\"", "${UNSET:-45s}", "!!str 45"]),
            ("node.http.limits.body_bytes", "2048", ["'2048'", "2KiB"]),
            ("node.http.port", "81", ["081", "0x51", "' 81 '", "${PORT}", "'${PORT}'", "${EMPTY:-81}", "${PORT:-1}"]),
            ("node.http.port", "81", ["${UNSET:-${PORT}}", "${PORT:-${UNSET}}"]),
            ("log_level", "warn", ["WARN", "Warning"]), ("node.database.synchronous", "normal", ["NORMAL"]),
            ("node.transport.kind", "zmq", ["ZMQ", "ZeroMQ", "0mq"]),
            ("node.transport", "{kind: zmq}", ["zmq", "${UNSET:-zeromq}"]),
            ("node.transport.bind_addr", "'[::]:1'", ["':1'", "'*:1'", "tcp://*:1", "${UNSET:-[::]:1}"]),
            ("node.transport.bind_addr", "a:1", ["tcp://a:1", "UDP://a:1/"]),
            ("node.transport", "{kind: zmq, publish_addr: '[::]:2'}", ["{kind: zmq, publish_addr: 'tcp://*:2'}"]),
            ("node.http.admin", "a:1", ["http://a:1/"]), ("node.http.host", "'::1'", ["'[::1]'"]),
            ("node.http.host", "'::'", ["'*'", "${EMPTY:-}"]), ("node.http.hosts", "[a.b]", ["a.b"]),
            ("node.http.cors.origins", "['http://a:3']", ["http://a:3/"]),
            ("cluster.seeds", "[a:1]", ["a:1", "[tcp://a:1]", "[a:1, ${EMPTY:-}]"]),
            ("cluster.seeds", "[a:1, b:2]", ["'a:1, b:2,'", "a:1 b:2", "${SEEDS}", "[${SEEDS}]", "[${U:-a:1,b:2}]"]),
            ("cluster.seeds", "null", ["${UNSET:-}"]), ("node.http.tokens_file", "null", ["${UNSET:-null}"]),
            ("cluster.encrypt_key", Self.key, ["\"\(Self.key)\\n\""]),
            ("cluster.encrypt_keys", "[clear]", ["Clear"]),
            ("node.database.path", "'\(home)/a.db'", ["~/a.db", "${UNSET:-~/a.db}"]),
        ]
        for (key, plain, others) in forms {
            let expected = try read(file(key, plain))
            for form in others { #expect(try read(file(key, form)) == expected, "\(key): \(form)") }
        }
    }

    @Test("A text stays the text that it is, whatever YAML or a variable could make of it")
    func texts() throws {
        let texts: [String: String] = [
            "no": "no", "010": "010", "1e3": "1e3", "2001-01-01": "2001-01-01", "'null'": "null", "!!str null": "null",
            "' a '": " a ", "~a.db": "~a.db", "a$b$$c$": "a$b$$c$", "$${PORT}": "${PORT}", "${U:-$${A}}": "${A}",
            "a${EMPTY}-${PORT}": "a-81", "${NULL}": "null", "${YAML}": "x\", http: {port: 1} # *a ${PORT}",
        ]
        for (written, text) in texts {
            let settings = try read("node: {name: \(written), database: {path: \(written)}}").finished(hostName: "m")
            var expected = Settings(nodeName: text)
            expected.database.path = text
            #expect(settings == expected, "\(written)")
        }
        for written in ["$(POD_NAME)", "$NAME"] {
            let draft = try read(file("node.name", written))
            #expect(draft.nodeName == written && draft.settings.warnings.map(\.location) == ["node.name"])
        }
    }

    @Test("Comments, markers, anchors and merge keys give the same settings as the plain file")
    func documents() throws {
        let plain = "node:\n  name: a\n  http: {host: b, port: 81}\n"
        let comments = "# *** &a *a ${UNSET} ${ “x” \u{a0}\ttab\n \n"
        for text in [
            String(repeating: comments, count: 9) + plain, "---\n\(plain)---\n", "---\n---\n\(plain)...\n--- # end",
            "node:\n  name: |\n    a\n  http:\n    host: >\n      b\n    port: 81",
            "x-h: &h {host: b, port: 1}\nnode: {name: a, http: {port: 81, <<: *h}}",
            "x-a: &a {host: b}\nbase: &b {<<: *a, port: 81}\nnode: {name: a, http: {<<: [*b, {host: c, port: 1}]}}",
        ] {
            #expect(try read(text) == read(plain), "\(text)")
        }
    }

    @Test("A byte order mark and every line end give the same configuration, tokens and key")
    func encodings() throws {
        let (path, keyPath) = (temporaryPath(), temporaryPath())
        defer { for path in [path, keyPath] { unlink(path) } }
        let lines = ["# Büro", "node:", "  name: a # ü", "cluster: {seeds: [], encrypt_key_file: \(keyPath)}"]
        for mark in ["", "\u{feff}"] {
            for end in ["\n", "\r\n", "\r"] {
                func saved(_ lines: [String]) throws -> Data {
                    try #require((mark + lines.joined(separator: end)).data(using: .utf8))
                }
                try saved(lines).write(to: URL(filePath: path))
                try saved(["# Büro", "", "\"\(Self.key)\" # shop", ""]).write(to: URL(filePath: keyPath))
                let settings = try Settings.resolve(["config": path])
                #expect(settings.nodeName == "a" && settings.cluster?.encryptKey?.base64 == Self.key)
                let tokens = try saved(["abcdefghijklmnop\u{a0}", "# Büro", "'bcdefghijklmnopq'\t# ü"])
                let expected = try AccessTokenFile.parse(Array("abcdefghijklmnop\nbcdefghijklmnopq".utf8))
                #expect(try AccessTokenFile.parse(Array(tokens)) == expected)
            }
        }
    }

    @Test(
        "A file in another encoding is a fault with its line",
        arguments: [(String.Encoding.isoLatin1, 2), (.utf16, 1), (.utf16BigEndian, 2)].map { ($0.0.rawValue, $0.1) })
    func otherEncoding(encoding: UInt, line: Int) throws {
        let path = temporaryPath()
        defer { unlink(path) }
        let saved = try #require("node:\n  database: {path: büro.db}".data(using: .init(rawValue: encoding)))
        try saved.write(to: URL(filePath: path))
        let faults = #expect(throws: ConfigurationError.self) { try Settings.resolve(["config": path]) }?.faults ?? []
        #expect(faults.map(\.line) == [line] && faults[0].message.hasSuffix("save the file as UTF-8"), "\(faults)")
    }

    @Test("A block keeps its tabs", arguments: ["a\n\t\nb", "a\n\t# b", "a\n# b\tc"])
    func blocks(text: String) throws {
        let yaml = "key: |-\n  " + text.replacing("\n", with: "\n  ")
        #expect(try YAMLDocument.compose(yaml)?["key"]?.text == text)
    }

    @Test("What cannot be read for sure is a fault with its line and its cause")
    func causes() {
        let cases: [(text: String, line: Int, cause: String)] = [
            ("node:\n\tname: a", 2, "tab"), ("node:\n\u{a0}\u{a0}name: a", 2, "U+00A0 (no-break space)"),
            ("node:\n  name:\u{a0}a\n  http: {}", 3, "line 2 has the character U+00A0"),
            (file("node.database.path", "a.db\u{200b}"), 1, "U+200B"),
            ("node:\r\n  name: a # \u{1b}", 2, "control character"),
            ("node: {}\n\t# tab", 2, "tab"), ("\n" + String(decoding: [0xfdd0], as: UTF16.self), 2, "noncharacter"),
            (file("node.database.path", "“a.db”"), 1, "U+201C"), (file("node.name", "!secret a"), 1, "tag"),
            (file("node.database.path", "':memory:'"), 1, "not :memory:"), ("\0\0\0\0", 1, "control character"),
            (file("node.database.path", "'file:a.db?cache=shared'"), 1, "URI"),
            ("node:\n  transport:\n    bind_addr: [::]:1", 3, "quotes"), ("node:\n  name:a", 2, "space must follow"),
            ("node:\n  name: ${UNSET}", 2, "UNSET is not set"), (file("node.http.host", "${EMPTY}"), 1, "is empty"),
            (file("cluster.encrypt_key", "'${EMPTY}'"), 1, "EMPTY is empty"),
            (file("node.http.token", "${EMPTY:-}"), 1, "found nothing"),
            (file("node.http.token", "${NULL}"), 1, "${NULL}"), (file("node.http.token", "$TOKEN"), 1, "write ${NAME}"),
            (file("node.name", "${PORT-1}"), 1, "$${"), ("node:\n  name: ${PORT", 2, "$${"),
            ("${PORT}: 1", 1, "values"),
            (file("node.name", String(repeating: "${A:-", count: 9) + "}}}}}}}}}"), 1, "at most 8 variables"),
            (file("node.name", String(repeating: "${SEEDS}", count: 20_000)), 1, "at most 131072 bytes"),
            (file("cluster.seeds", "'\(String(repeating: "a:1,", count: 257))'"), 1, "found 257"),
            (file("cluster.seeds", "':1'"), 1, "host:port"), (file("cluster.seeds", "http://a:1"), 1, "host:port"),
            ("log_level: info\n---\nlog_level: debug", 2, "one document"), ("node: {<<: a}", 1, "mapping to merge"),
            ("node: {<<: {}, <<: {}}", 1, "<< once"), ("x-a: &a\n  nam: a\nnode: {<<: *a}", 2, "unknown key"),
            ("```yaml\nnode: {}\n```", 1, "Markdown"), ("node:\n  name: @a", 2, "@ needs quotes"),
            (String(repeating: "[", count: 65), 1, "64 levels"),
        ]
        for (text, line, cause) in cases {
            let faults = #expect(throws: ConfigurationError.self, "\(text)") { try read(text) }?.faults ?? []
            #expect(faults.map(\.line) == [line] && faults[0].message.contains(cause), "\(cause): \(faults)")
        }
    }

    @Test("No message shows the content of a variable, whichever setting it is given to")
    func secrecy() {
        for setting in SettingsTable(transports).settings {
            do throws(ConfigurationError) {
                let draft = try read(file(setting.key, "${SECRET}"))
                #expect(!setting.rule.isSecretsPath && draft.settings.warnings.isEmpty, "\(setting.key)")
            } catch {
                // Any text is a valid claim, but needs keys beside it.
                let cause =
                    setting.key.hasPrefix("node.http.jwt.") && setting.rule.read("hush") != nil
                        && !setting.rule.isSecretsPath ? "exactly one of" : "${SECRET}"
                #expect(error.description.contains(cause) && !error.description.contains("hush"), "\(error)")
            }
        }
    }

    @Test("A secret from the environment does not make the file a secret")
    func exposure() throws {
        let draft = try read(file("cluster.encrypt_key", "${KEY}"))
        #expect(draft.cluster.encryptKey?.base64 == Self.key && !draft.isFileSecret)
        #expect(try read(file("cluster.encrypt_key", "${UNSET:-\(Self.key)}")).isFileSecret)
    }

    @Test("Of many faults the first 20 are shown, with the number of all", arguments: [20, 21, 5_000])
    func manyFaults(count: Int) {
        let error = ConfigurationError(faults: settingsFaults((1...count).map { "k\($0): 1\n" }.joined()))
        let lines = error.description.split(separator: "\n")
        #expect(lines.count == min(count, 21) && lines[19].hasPrefix("k20 (line 20)"))
        #expect(count == 20 || lines[20] == "These are the first 20 of \(count) faults.")
    }

    @Test("Flags have the same forms, and a list replaces that of the file")
    func flags() throws {
        let flags = ["seeds": "tcp://a:1, b:2", "log-level": "WARNING", "transport": "ZeroMQ", "bind-addr": ":1"]
        let draft = try SettingsDraft(yaml: "cluster: {seeds: [c:3]}", flags: flags, transports: transports)
        let plain = "log_level: warn\nnode: {transport: {kind: zmq, bind_addr: '[::]:1'}}\ncluster: {seeds: [a:1, b:2]}"
        #expect(try draft == read(plain))
    }

    @Test("An empty file gives the defaults, with a warning")
    func emptyFile() throws {
        #expect(try Settings.resolve(["config": "/dev/null"]).warnings.map(\.location) == ["/dev/null"])
        #expect(try Settings.resolve([:]).warnings == [])
    }

    /// A file with one setting.
    private func file(_ key: String, _ value: String) -> String {
        key.split(separator: ".").reversed().reduce(value) { "{\($1): \($0)}" }
    }

    private func read(_ text: String) throws(ConfigurationError) -> SettingsDraft {
        let variables = [
            "PORT": "81", "EMPTY": "", "SEEDS": "a:1,b:2\n", "NULL": "null", "KEY": "\(Self.key)\n",
            "YAML": "x\", http: {port: 1} # *a ${PORT}", "SECRET": "hush!hush",
        ]
        return try SettingsDraft(yaml: text, transports: transports) { variables[$0] }
    }
}
