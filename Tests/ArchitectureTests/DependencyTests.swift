import Foundation
import Testing

/// Reads the manifests, and checks what a target brings along, directly or through other targets.
@Suite("Dependencies")
struct DependencyTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()

    private static func text(of path: String) throws -> String {
        try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
    }

    /// The words in each declaration of a target, a library or a product of another package, by the declaration's name.
    /// They include the dependencies, and linked libraries.
    private static func declarations() throws -> [String: Set<String>] {
        var result: [String: Set<String>] = [:]
        let manifest = try text(of: "Package.swift")
        for match in manifest.matches(of: /let (\w+): Target.Dependency = \.product\(\s*name: "(\w+)"/) {
            result[String(match.1)] = [String(match.2)]
        }
        for part in manifest.split(separator: /\n {8}(?:\.\w+|module|tests)\(/).dropFirst() {
            let words = part.replacing(/\/\/.*|(?:in|path): "[^"]*"/, with: "").matches(of: /\w+/).map { String($0.0) }
            if let name = part.firstMatch(of: /"([^"]*)"/) { result[String(name.1), default: []].formUnion(words) }
        }
        return result
    }

    private static func closure(of names: [String]) throws -> Set<String> {
        let declarations = try declarations()
        var (found, open) = (Set<String>(), names)
        while let name = open.popLast() {
            if found.insert(name).inserted { open += declarations[name, default: []] }
        }
        return found
    }

    @Test("The example and its tests need neither libzmq nor its guard")
    func example() throws {
        let products = try Self.text(of: "Examples/tcp-transport/Package.swift").matches(of: /product\(name: "(\w+)"/)
        let needed = try Self.closure(of: products.map { String($0.1) })
        let zeroMQ: Set = ["CACSLibZMQ", "CACSZMQGuard"]
        #expect(needed.isSuperset(of: ["ACSBenchmarks", "CACSRawLimits", "CACSSQLite"]))
        #expect(needed.intersection(zeroMQ.union(["zmq"])) == [])
        #expect(try Self.closure(of: ["ACSExecutable"]).isSuperset(of: zeroMQ))
    }

    @Test("A node brings along no HTTP, command line, simulator, benchmark or transport")
    func node() throws {
        let needed = try Self.closure(of: ["AutoClusterSyncNode"])
        #expect(needed.isSuperset(of: ["ACSCluster", "ACSStore", "CACSSQLite"]))
        let program = [
            "AutoClusterSync", "ACSOperations", "Hummingbird", "HummingbirdCore", "ACSREST", "ArgumentParser",
            "ACSCommands",
            "ACSSimulation", "ACSBenchmarks", "ACSWorkloads", "TransportUDP", "TransportZMQ", "ACSZMQWire",
            "TransportInMemory",
            "NIOSSL",
            "NIOHTTP1", "NIOPosix", "CACSSignatures",
        ]
        #expect(needed.intersection(program) == [])
    }

    @Test("The product for Hummingbird brings along no server of its own, TLS, command line, simulator or transport")
    func hummingbird() throws {
        let needed = try Self.closure(of: ["AutoClusterSyncHummingbird"])
        #expect(needed.isSuperset(of: ["AutoClusterSyncNode", "ACSOperations", "Hummingbird"]))
        let program = [
            "AutoClusterSync", "ACSServer", "NIOSSL", "NIOHTTP2", "AsyncHTTPClient", "ArgumentParser",
            "ACSSimulation", "TransportUDP", "TransportZMQ",
        ]
        #expect(needed.intersection(program) == [])
    }

    @Test("Only the laboratory has the simulator and the benchmarks other than that of transports")
    func laboratory() throws {
        let own: Set = ["ACSLab", "ACSLabWorkloads", "ACSSimulation", "ACSSimulationCommands"]
        let needed = try Self.closure(of: ["ACSExecutable"])
        #expect(needed.contains("ACSImport") && needed.isDisjoint(with: own))
        #expect(try Self.closure(of: ["ACSLabExecutable"]).isSuperset(of: own))
    }

    @Test("The store compiles without the protocol of replication")
    func store() throws {
        let needed = try Self.closure(of: ["ACSStore"])
        #expect(needed.contains("ACSReplicatedData") && !needed.contains("ACSReplication"))
    }

    @Test("The program compiles only the core of Hummingbird")
    func program() throws {
        let needed = try Self.closure(of: ["ACSExecutable"])
        #expect(needed.contains("HummingbirdCore") && !needed.contains("Hummingbird"))
    }

    @Test(
        "Images and the README name the pinned version of Swift",
        arguments: ["deploy/Dockerfile", ".github/workflows/release.yml", "README.md"])
    func pinnedVersion(file: String) throws {
        let named = try Self.text(of: file).matches(of: /[sS]wift[: ](\d+\.\d+)/).map { "\($0.1)\n" }
        #expect(try Set(named) == [Self.text(of: ".swift-version")])
    }

    @Test("The support of tests brings along neither store nor simulator")
    func support() throws {
        let needed = try Self.closure(of: ["ACSTestSupport"])
        #expect(needed.contains("Transport") && needed.isDisjoint(with: ["ACSStore", "ACSSimulation"]))
    }

    @Test("Each module that users do not import has a prefix, so that it collides with none of theirs")
    func prefixes() throws {
        let manifest = try Self.text(of: "Package.swift")
        let offered = manifest.matches(of: /\.library\(name: "\w+", targets: \[(.*)\]/).map(\.1).joined()
        let names = manifest.matches(of: /(?:module|[tT]arget|systemLibrary)\(\s*(?:name: )?"(\w+)"/).map(\.1)
        #expect(names.count > 30)
        for name in names { #expect(name.contains(/^C?ACS/) || offered.contains("\"\(name)\""), "\(name)") }
    }
}
