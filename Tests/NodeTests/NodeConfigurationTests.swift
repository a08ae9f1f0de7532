import AutoClusterSyncNode
import Foundation
import Testing
import TransportInMemory
import TransportKit

@Suite("A node's configuration in code and in YAML", .timeLimit(.minutes(5)))
struct NodeConfigurationTests {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    private func fault(_ configuration: Node.Configuration, _ transports: [TransportPlugin] = []) async throws -> String
    {
        let error = try await failure { _ = try Node(configuration, transports: transports, logger: TestNodes.quiet) }
        #expect(error.code == .configuration)
        return error.description
    }

    @Test("Code overrides the file, adds collections to it, and has no variables")
    func layers() async throws {
        let files = [
            "node.yaml":
                "collections_file: shared.yaml\nnode: {name: file, transport: memory, database: {path: /none/x}}",
            "shared.yaml": "collections: {notes: {fields: {text: string}}, items: {}}",
        ]
        for (name, text) in files {
            try text.write(toFile: "\(nodes.folder)/\(name)", atomically: false, encoding: .utf8)
        }
        var configuration = Node.Configuration(file: "\(nodes.folder)/node.yaml")
        (configuration.databasePath, configuration.bindAddress) = ("\(nodes.folder)/${HOME}.db", "127.0.0.1:1")
        (configuration.collections, configuration.settings["cluster.bootstrap"]) = (Item.collections, "true")
        let node = try Node(configuration, transports: [.inMemory(InMemoryNetwork())], logger: TestNodes.quiet)
        try await node.run {
            try await node.collection("notes").put(["id": "a", "text": "from the file"])
            try await node.collection("items").put(Item(id: "a"))
            #expect(await node.status.members.map { "\($0.name) \($0.address)" } == ["file 127.0.0.1:1"])
            for suffix in ["", "-wal"] {
                let file = try FileManager.default.attributesOfItem(atPath: "\(nodes.folder)/${HOME}.db\(suffix)")
                #expect(file[.posixPermissions] as? Int == 0o600)
            }
        }
    }

    @Test("Each fault has its key, and a line only if it is in the file")
    func faults() async throws {
        var configuration = Node.Configuration(yaml: "\nnode: {database: {synchronous: maybe}}")
        configuration.settings = ["cluster.nmae": "x", "cluster.encrypt_key": "secret"]
        let lines = try await fault(configuration).split(separator: "\n").map { $0.prefix { $0 != ":" } }
        #expect(lines == ["cluster.encrypt_key", "cluster.nmae", "node.database.synchronous (line 2)"])
        #expect(try await !fault(configuration).contains("secret") && !"\(configuration)".contains("secret"))
        let wrong = Node.Declaration(fields: ["a": .integer(default: 1, minimum: 2), "a": .string])
        let declared = try await fault(.init(databasePath: "x", collections: ["c": wrong]))
        #expect(
            declared.contains("collections.c.fields.a: expected once")
                && declared.contains("a.default: expected number >= 2"))
    }

    @Test("A cluster needs one transport of each kind, and a key beyond loopback")
    func cluster() async throws {
        let memory = TransportPlugin.inMemory(InMemoryNetwork())
        let local = Node.Configuration(databasePath: "x", bindAddress: "127.0.0.1:1")
        #expect(try await fault(local).contains("needs a transport"))
        #expect(try await fault(local, [memory, memory]).contains("twice"))
        #expect(try await fault(.init(databasePath: "x", seeds: []), [memory]).hasPrefix("cluster.encrypt_key"))
    }

    @Test("An unknown collection is an error that names the known ones")
    func unknownCollection() async throws {
        let error = try await failure { _ = try nodes.alone(Item.collections).collection("item", of: Item.self) }
        #expect(error.code == .configuration && error.description.contains("items"))
    }
}
