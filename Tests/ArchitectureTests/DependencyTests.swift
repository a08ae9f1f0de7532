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

    /// The strings in each declaration of a target or library of the root package, by the declaration's name. They
    /// include the dependencies, the products of other packages, and linked libraries.
    private static func declarations() throws -> [String: Set<String>] {
        var result: [String: Set<String>] = [:]
        for part in try text(of: "Package.swift").split(separator: "\n        .").dropFirst() {
            let strings = part.matches(of: /"([^"\n]*)"/).map { String($0.1) }
            if let name = strings.first { result[name, default: []].formUnion(strings) }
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
        let zeroMQ: Set = ["CLibZMQ", "CZMQGuard"]
        #expect(needed.isSuperset(of: ["Simulation", "CRawLimits", "CSQLite"]))
        #expect(needed.intersection(zeroMQ.union(["zmq"])) == [])
        #expect(try Self.closure(of: ["Executable"]).isSuperset(of: zeroMQ))
    }

    @Test("A node brings along no HTTP, command line, simulator, benchmark or transport")
    func node() throws {
        let needed = try Self.closure(of: ["AutoClusterSyncNode"])
        #expect(needed.isSuperset(of: ["Cluster", "Store", "CSQLite"]))
        let program = [
            "AutoClusterSync", "Operations", "Hummingbird", "SerfRPC", "Prometheus", "ArgumentParser", "Commands",
            "Simulation", "Benchmarks", "TransportUDP", "TransportZMQ", "ZMQWire", "TransportInMemory", "NIOSSL",
            "NIOHTTP1", "NIOPosix",
        ]
        #expect(needed.intersection(program) == [])
    }

    @Test("The product for Hummingbird brings along no server of its own, TLS, command line, simulator or transport")
    func hummingbird() throws {
        let needed = try Self.closure(of: ["AutoClusterSyncHummingbird"])
        #expect(needed.isSuperset(of: ["AutoClusterSyncNode", "Operations"]))
        let program = [
            "AutoClusterSync", "OperationsServer", "NIOSSL", "NIOHTTP2", "AsyncHTTPClient", "ArgumentParser",
            "Simulation", "TransportUDP", "TransportZMQ",
        ]
        #expect(needed.intersection(program) == [])
    }
}
