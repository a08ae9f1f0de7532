import ACSReplicatedData
import ACSReplication
import Foundation
import Testing

@testable import ACSMembership

/// `Tests/Releases/VERSION/messages.txt` has the bytes of each `WireSample`, as that release has encoded them.
@Suite("Messages between nodes of earlier releases and of this one")
struct ReleasedMessageTests {
    private static let root = URL(fileURLWithPath: #filePath).appending(path: "../../../..").standardized

    /// Earlier releases have no recording.
    static let versions = ((try? lines(of: "Tests/Releases/releases.txt")) ?? []).filter { !$0.hasPrefix("#") }
        .map { String($0.prefix { $0 != " " }) }.drop { $0 != "0.8.0" }.map { $0 }

    /// The enums whose cases are kinds of messages, with the starts of their declarations.
    static let enums: [(name: String, file: String, declaration: String)] = [
        (
            "ReconciliationMessage", "Replication/Reconciliation/ReconciliationMessage",
            "package enum ReconciliationMessage:"
        ),
        ("FieldValue.Content", "ReplicatedData/Collections/FieldValue", "    package enum Content:"),
        ("MembershipMessage", "Membership/MembershipMessage", "package enum MembershipMessage:"),
        ("KeyMessage", "Cluster/Keys/KeyMessage", "enum KeyMessage:"),
        ("KeyRequest", "Cluster/Keys/KeyMessage", "enum KeyRequest:"),
        ("KeyChange", "Cluster/Keys/KeyMessage", "package enum KeyChange:"),
        ("LinkMessage", "ZMQWire/LinkMessage", "package enum LinkMessage:"),
        ("BroadcastFrame.Content", "ZMQWire/BroadcastFrame", "    package enum Content:"),
    ]

    private static func lines(of path: String) throws -> [String] {
        try String(contentsOf: root.appending(path: path), encoding: .utf8).split(separator: "\n").map(String.init)
    }

    private func recording(of version: String) throws -> [(sample: WireSample, bytes: [UInt8])] {
        let samples = try WireSample.all()
        let lines = try Self.lines(of: "Tests/Releases/\(version)/messages.txt")
        try #require(lines.count > 100)
        return try lines.map { line in
            let name = String(line.prefix { $0 != " " })
            let digits = Array(line.dropFirst(name.count + 1))
            let bytes = try stride(from: 0, to: digits.count, by: 2).map {
                try #require(UInt8(String(digits[$0...].prefix(2)), radix: 16))
            }
            return (try #require(samples.first { $0.name == name }, "the sample \(name) is gone"), bytes)
        }
    }

    @Test("the last release has a recording")
    func lastRelease() { #expect(Self.versions.first == "0.8.0") }

    @Test("each message of a release decodes to what it meant", arguments: versions)
    func decoding(version: String) throws {
        for (sample, bytes) in try recording(of: version) {
            #expect(throws: Never.self, "\(sample.name)") { try sample.check(bytes) }
        }
    }

    @Test("each message is encoded as the release has encoded it", arguments: versions)
    func encoding(version: String) throws {
        for (sample, bytes) in try recording(of: version) where sample.isReproducible {
            #expect(try sample.encode() == bytes, "\(sample.name)")
        }
    }

    @Test("each sample has a name of its own, and can be recorded")
    func samples() throws {
        let samples = try WireSample.all()
        #expect(Set(samples.map(\.name)).count == samples.count)
        for sample in samples { #expect(try sample.line().split(separator: " ").count == 2, "\(sample.name)") }
    }

    @Test("each byte that names a kind of message or row has a sample")
    func kindBytes() throws {
        func found(in group: String, at index: Int) throws -> Set<UInt8> {
            Set(try WireSample.all().filter { $0.name.hasPrefix(group) }.map { try $0.encode()[index] })
        }
        func known(_ type: (some RawRepresentable<UInt8>).Type) -> Set<UInt8> {
            Set(WireSample.cases(of: type).map(\.rawValue))
        }
        #expect(try found(in: "replication/", at: 1) == known(ReplicationMessage.Kind.self))
        #expect(try found(in: "membership/", at: 0) == known(MemberlistCodec.Kind.self))
        #expect(try found(in: "row/", at: 0) == known(RowKey.Kind.self))
    }

    /// Swift cannot list cases that have values, so this reads them from the source.
    @Test("each case of an enum of messages has a sample", arguments: enums)
    func enumCases(name: String, file: String, declaration: String) throws {
        let indent = declaration.prefix { $0 == " " }
        let start = "\(indent)    case "
        let body = try Self.lines(of: "Sources/\(file).swift").drop { !$0.hasPrefix(declaration) }
            .prefix { $0 != "\(indent)}" }
        let declared = body.filter { $0.hasPrefix(start) }.flatMap { line in
            line.dropFirst(start.count).replacing(/\(.*\)/, with: "").split(separator: ", ").map { String($0) }
        }
        let sampled = try WireSample.all().flatMap { cases(of: name, in: $0.content) }
        #expect(!declared.isEmpty)
        #expect(Set(declared).subtracting(sampled) == [], "add a `WireSample` for these cases")
    }

    private func cases(of name: String, in value: Any) -> [String] {
        let mirror = Mirror(reflecting: value)
        let inner = mirror.children.flatMap { cases(of: name, in: $0.value) }
        guard String(reflecting: type(of: value)).hasSuffix(".\(name)") else { return inner }
        return inner + [mirror.children.first?.label ?? String(describing: value)]
    }
}
