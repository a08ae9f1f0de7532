import Foundation
import Testing

/// Reads the sources, and checks the direction of dependencies and the purity of the engines.
@Suite("Architecture")
struct ImportTests {
    /// The modules that each module may import, besides the standard library, and without their prefix. A module that is
    /// missing here fails the test.
    private static let allowed: [String: Set<String>] = [
        // The program names the transports and does nothing else.
        "Executable": ["AutoClusterSync", "TransportKit", "TransportUDP", "TransportZMQ"],
        // All modules but the plugins.
        "App": [
            "ArgumentParser", "AutoClusterSyncNode", "Benchmarks", "Cluster", "Commands", "DequeModule", "Dispatch",
            "Synchronization",
            "Foundation", "Glibc",
            "HTTPTypes", "HummingbirdCore", "Import", "Workloads", "Keys", "Logging", "Membership", "NIOCore", "NIOSSL",
            "Operations",
            "CPages", "CSignatures", "CSodium", "NIOHTTP1", "NIOPosix",
            "ReplicatedData", "Runtime", "ServiceLifecycle", "Store", "Transport", "TransportKit",
            "UnixSignals",
            "APIValues", "NodeConfiguration", "REST", "Server", "Yams",
        ],
        "Import": [
            "APIValues", "AutoClusterSyncNode", "Commands", "Foundation", "Glibc", "NIOCore", "NodeConfiguration",
            "Operations", "REST", "ReplicatedData", "Runtime", "Store",
        ],
        "HummingbirdSupport": [
            "APIValues", "AutoClusterSyncNode", "Foundation", "HTTPTypes", "Hummingbird", "Logging", "NIOCore",
            "NodeConfiguration", "REST", "Operations", "ReplicatedData", "Replication", "Runtime", "ServiceLifecycle",
            "Store",
        ],
        // The API of a node, without a server.
        "REST": [
            "APIValues", "AutoClusterSyncNode", "CZlib", "Cluster", "DequeModule", "Foundation", "Glibc", "HTTPTypes",
            "CSignatures", "CSodium",
            "HummingbirdCore", "Keys", "Logging", "Membership", "NIOCore", "NodeConfiguration", "Operations",
            "ReplicatedData", "Replication", "Runtime", "ServiceLifecycle", "Store", "Synchronization", "Transport",
            "TransportKit",
        ],
        // A node without its program. NIOCore lists the machine's interfaces, and has the buffer for JSON.
        "Node": [
            "APIValues", "CSodium", "Cluster", "Foundation", "Glibc", "Keys", "Logging", "Membership", "NIOCore",
            "NodeConfiguration", "ReplicatedData", "Replication", "Runtime", "ServiceLifecycle", "Store",
            "Synchronization", "Transport",
            "TransportKit",
        ],
        "NodeConfiguration": [
            "APIValues", "CYaml", "Foundation", "Glibc", "Keys", "Logging", "Membership", "NIOCore",
            "ReplicatedData", "Replication",
            "Runtime", "Store", "Transport", "TransportKit", "Yams",
        ],
        // APIs and their server: neither todos nor clusters.
        "APIValues": ["NIOCore"],
        "Operations": [
            "APIValues", "CPages", "CSodium", "Foundation", "Glibc", "HTTPTypes", "HummingbirdCore",
            "NIOCore",
            "Runtime", "ServiceLifecycle", "Synchronization", "Tracing", "Yams",
        ],
        "Server": [
            "APIValues", "Foundation", "Glibc", "HTTPTypes", "HummingbirdCore", "Logging", "NIOCore", "NIOExtras",
            "NIOHPACK", "NIOHTTP1", "NIOHTTP2", "NIOHTTPTypes", "NIOHTTPTypesHTTP1", "NIOHTTPTypesHTTP2", "NIOPosix",
            "NIOSSL", "NIOTLS", "Operations", "Runtime", "ServiceLifecycle", "Synchronization",
        ],
        // The simulator as a program, and the code that all command lines share.
        "Simulator": ["ArgumentParser", "Commands", "SimulationCommands"],
        "SimulationCommands": [
            "ArgumentParser", "Commands", "Foundation", "Glibc", "Reports", "Runtime", "Simulation", "Transport",
        ],
        "Commands": ["ArgumentParser", "Foundation", "Glibc"],
        // What a process needs of the system.
        "Runtime": ["CSockets", "Foundation", "Glibc", "Synchronization"],
        // The contract of transports. The C library converts addresses to text and back, and libsodium has SipHash.
        "Transport": ["CSodium", "DequeModule", "Foundation", "Glibc", "HeapModule"],
        // Secret bytes, and what is derived from them.
        "Keys": ["CSodium", "Transport"],
        "TransportKit": [
            "CSockets", "DequeModule", "Foundation", "Glibc", "HeapModule", "Keys", "Runtime", "Transport",
        ],
        "TransportInMemory": ["Foundation", "Keys", "Transport", "TransportKit"],
        "TransportUDP": [
            "CSockets", "CSodium", "DequeModule", "Foundation", "Glibc", "Keys", "Transport",
            "TransportKit",
        ],
        "TransportZMQ": [
            "CLibZMQ", "CSockets", "CSodium", "DequeModule", "Foundation", "Glibc", "Keys", "Runtime", "Transport",
            "TransportKit", "ZMQWire",
        ],
        "ZMQWire": ["Transport", "TransportKit"],
        "TransportConformance": ["Foundation", "Testing", "Transport", "TransportKit"],
        // The engines. Membership uses the C library's logarithm.
        "Membership": ["Glibc", "Transport"],
        "Replication": ["CZlib", "DequeModule", "ReplicatedData", "Transport"],
        // What replicas store and merge, without the protocol.
        "ReplicatedData": ["Transport"],
        // The engines and the exchanges of a node.
        "Cluster": ["Keys", "Membership", "ReplicatedData", "Replication", "Transport"],
        // The store knows the data, and nothing of the protocol.
        "Store": [
            "APIValues", "CSQLite", "DequeModule", "Foundation", "Glibc", "Membership", "ReplicatedData", "Runtime",
            "Transport",
        ],
        // The models of these plugins use the plugins' own codecs.
        "Simulation": [
            "CSQLite", "Cluster", "DequeModule", "Foundation", "HeapModule", "Keys", "Membership", "ReplicatedData",
            "Replication",
            "Reports",
            "Runtime", "Store", "Transport", "TransportKit", "TransportUDP", "ZMQWire",
        ],
        "Benchmarks": ["CRawLimits", "CSQLite", "Foundation", "Glibc", "Reports", "Runtime", "Transport", "Workloads"],
        "Workloads": ["CRawLimits", "CSockets", "Foundation", "Glibc", "Runtime", "Transport"],
        "LabExecutable": ["AutoClusterSync", "Lab", "TransportKit", "TransportUDP", "TransportZMQ"],
        "Lab": [
            "ArgumentParser", "AutoClusterSync", "AutoClusterSyncNode", "Benchmarks", "CRawLimits", "CSQLite",
            "Commands", "Foundation", "Glibc", "Keys", "LabWorkloads", "Logging", "NodeConfiguration", "ReplicatedData",
            "Reports", "Runtime", "SimulationCommands", "Store", "Transport", "TransportKit", "Workloads",
        ],
        "LabWorkloads": [
            "AutoClusterSyncNode", "CRawLimits", "CSQLite", "CSockets", "CSodium", "Foundation", "Glibc", "HTTPTypes",
            "HummingbirdCore", "Logging", "NIOCore", "NIOPosix", "ReplicatedData", "Runtime", "ServiceLifecycle",
            "Store", "Transport", "Workloads",
        ],
        // Uses the C library's logarithm.
        "Reports": ["Glibc", "Runtime"],
        "CDispatchGuard": [], "CLibZMQ": [], "CRawLimits": [], "CSQLite": [], "CSockets": [], "CSodium": [],
        "CSignatures": [], "CZMQGuard": [],
        "CZlib": [], "Web": [],
    ]

    @Test("Every folder of Sources is in the table")
    func completeness() { #expect(Set(Sources.modules).subtracting(Self.allowed.keys).sorted() == []) }

    @Test("Modules import only modules below them", arguments: Sources.modules)
    func imports(module: String) throws {
        let allowed = Self.allowed[module, default: []]
        for line in try Sources.lines(of: module) {
            let words = line.code.split(separator: " ")
            guard let place = words.firstIndex(of: "import"), place <= 2, !line.code.hasPrefix(" ") else { continue }
            // `import class Foundation.NSLock` counts as an import of Foundation.
            let name = words[words.index(after: place)...].last.map { $0.split(separator: ".")[0] } ?? ""
            #expect(allowed.contains(String(name).replacing(/^(C?)ACS/) { $0.1 }), "\(line)")
        }
    }

    @Test(
        "Engines use no time, randomness, tasks or locks of their own",
        arguments: ["Membership", "ReplicatedData", "Replication", "Cluster"])
    func purity(module: String) throws {
        for line in try Sources.lines(of: module) {
            for word in ["await ", "Task", "ContinuousClock", "SuspendingClock", "Lock", "Mutex", " actor "] {
                #expect(!" \(line.code)".contains(word), "\(line)")
            }
            #expect(!Self.asksForTime(line.code), "\(line)")
            #expect(!line.code.contains(".random(") || line.code.contains("using:"), "\(line)")
        }
    }

    @Test("A node leaves its process alone")
    func node() throws {
        let words = [
            "SQLiteProcess", "LoggingSystem", "CoreDumps", "OpenFiles", "setrlimit", "CommandLine", "Environment",
            "getenv",
            "ProcessInfo", "ignal", "SIG", "exit(", "print(", "STDOUT", "STDERR", "chdir", "umask", "HTTP",
        ]
        let lines = try Sources.lines(of: "Node")
        #expect(!lines.isEmpty)
        for line in lines { #expect(!words.contains { line.code.contains($0) }, "\(line)") }
    }

    @Test("The REST API reaches data only through the node", arguments: ["REST", "HummingbirdSupport"])
    func sideDoors(module: String) throws {
        let lines = try Sources.lines(of: module)
        #expect(!lines.isEmpty)
        for line in lines {
            let code = line.code.replacing(/"[^"]*"/, with: "")
            #expect(!code.contains(/\b(Store|NodeDriver)\b|\.(store|driver)\b/.wordBoundaryKind(.simple)), "\(line)")
        }
    }

    /// `.now` of a type or of a call's result reads a clock. `.now` of a value is a time that the engine was given.
    private static func asksForTime(_ code: Substring) -> Bool {
        code.ranges(of: ".now").contains { place in
            let owner = code[..<place.lowerBound].reversed().prefix { $0.isLetter || $0.isNumber }
            return owner.last.map(\.isUppercase) ?? true
        }
    }

    @Test(
        "Replication knows a row by its header and its bytes", arguments: ["ReplicatedData", "Replication", "Cluster"])
    func rowHeaders(module: String) throws {
        let exempt = ["Todo/", "Collections/", "Rows/RowCodec.swift", "Rows/EncodedRow.swift"].map {
            "ReplicatedData/" + $0
        }
        for line in try Sources.lines(of: module) where !exempt.contains(where: line.file.hasPrefix) {
            let words = line.code.split { !$0.isLetter && !$0.isNumber }
            let namesType = words.contains { ["Row", "Register", "Presence"].contains($0) }
            let readsTodo = line.code.ranges(of: ".row").contains {
                line.code[$0.upperBound...].first?.isLetter != true
            }
            #expect(!namesType && !readsTodo, "\(line)")
        }
    }

    @Test(
        "Only the program, the plugins, and the modules that model or measure plugins name one",
        arguments: Sources.modules)
    func pluginNames(module: String) throws {
        let named = [
            "Executable", "LabExecutable", "TransportUDP", "TransportZMQ", "ZMQWire", "Simulation", "Benchmarks",
            "Workloads",
        ]
        guard !named.contains(module) else { return }
        for line in try Sources.lines(of: module) {
            // A tunnel's port is no plugin.
            let code = line.code.replacing("WireGuard's UDP port", with: "").lowercased()
            let isFirewall = ["TunnelScript.swift", "FirewallFunctions.swift"].contains(where: line.file.hasSuffix)
            for name in ["zmq", "zeromq"] + (isFirewall ? [] : ["udp"]) { #expect(!code.contains(name), "\(line)") }
        }
    }

    @Test("The program and the laboratory have the same transports")
    func sameTransports() throws {
        let lists = try ["Executable", "LabExecutable"].map { module in
            try Sources.lines(of: module).map(\.code).filter { $0.contains("static let transports") }
        }
        #expect(lists[0].count == 1 && lists[0] == lists[1])
    }
}
