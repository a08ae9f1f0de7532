// swift-tools-version: 6.2
import PackageDescription

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let deques: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let heaps: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let httpTypes: Target.Dependency = .product(name: "HTTPTypes", package: "swift-http-types")
let hummingbird: Target.Dependency = .product(name: "Hummingbird", package: "hummingbird")
let hummingbirdCore: Target.Dependency = .product(name: "HummingbirdCore", package: "hummingbird")
let inMemoryTracing: Target.Dependency = .product(name: "InMemoryTracing", package: "swift-distributed-tracing")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioExtras: Target.Dependency = .product(name: "NIOExtras", package: "swift-nio-extras")
let nioHPACK: Target.Dependency = .product(name: "NIOHPACK", package: "swift-nio-http2")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2: Target.Dependency = .product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioLocks: Target.Dependency = .product(name: "NIOConcurrencyHelpers", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let nioTypes: Target.Dependency = .product(name: "NIOHTTPTypes", package: "swift-nio-extras")
let nioTypesHTTP1: Target.Dependency = .product(name: "NIOHTTPTypesHTTP1", package: "swift-nio-extras")
let nioTypesHTTP2: Target.Dependency = .product(name: "NIOHTTPTypesHTTP2", package: "swift-nio-extras")
let tracing: Target.Dependency = .product(name: "Tracing", package: "swift-distributed-tracing")
let unixSignals: Target.Dependency = .product(name: "UnixSignals", package: "swift-service-lifecycle")
let yams: Target.Dependency = .product(name: "Yams", package: "Yams")

/// Warnings fail only a debug build, and never that of a package that depends on this one by its URL. So a later compiler
/// breaks no user's build.
let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6), .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"), .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .treatAllWarnings(as: .error, .when(configuration: .debug)),
    // Swift 6.3 keeps complete and incomplete metadata of a type in one cache if it looks the type up by name. A thread may
    // then use a generic type while another one still computes its size, and overwrite its own stack.
    .unsafeFlags(["-Xfrontend", "-disable-concrete-type-metadata-mangled-name-accessors"]),
]

/// The compiler inlines and specialises code of a module in the modules above it.
let inlined: [SwiftSetting] = [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]

/// For the engines, the store and the simulator. Without optimisation, simulated clusters take seven times as long.
let fast: [SwiftSetting] = inlined + [.unsafeFlags(["-O"], .when(configuration: .debug))]

/// The tests link the modules of the release build, so that they and their dependencies compile once.
let testable: [SwiftSetting] = [.unsafeFlags(["-enable-testing"], .when(configuration: .release))]

/// For commands, settings, reports and tests. Such code compiles in a quarter of the time, and its loops run ten times
/// slower. So work for each row or byte belongs in another module.
let unoptimized: [SwiftSetting] = [
    .unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))
]

/// The release executable has Swift's libraries inside, so its machine needs no Swift. The static Foundation needs the
/// libraries that the shared one brings along. No library looks up symbols of the program, so the linker drops unused ones.
let selfContained: [LinkerSetting] =
    [
        .unsafeFlags(["-use-ld=lld"]),
        .unsafeFlags(["-static-stdlib", "-Xlinker", "--no-export-dynamic"], .when(configuration: .release)),
    ]
    + ["CoreFoundation", "_FoundationCShims", "_FoundationCollections", "_FoundationICU", "swiftSynchronization"].map {
        .linkedLibrary($0, .when(configuration: .release))
    }

/// A module of Swift in a folder of `Sources`. Modules share one namespace with those of all other packages in a build, so
/// each one that users do not import has the prefix `ACS`, or `CACS` if it is in C.
func module(
    _ name: String, in folder: String, _ dependencies: [Target.Dependency], exclude: [String] = [],
    settings: [SwiftSetting] = []
) -> Target {
    .target(
        name: name, dependencies: dependencies, path: "Sources/\(folder)", exclude: ["DESIGN.md"] + exclude,
        swiftSettings: strict + testable + settings)
}

/// Tests may also import all that their dependencies import. None may depend on an executable, whose static linking
/// the tests would inherit.
func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = [], resources: [Resource]? = nil)
    -> Target
{
    .testTarget(
        name: name, dependencies: dependencies, exclude: exclude, resources: resources,
        swiftSettings: strict + unoptimized)
}

let package = Package(
    name: "auto-cluster-sync",
    products: [
        .executable(name: "auto-cluster-sync", targets: ["ACSExecutable"]),
        // The same with the simulator and all benchmarks.
        .executable(name: "auto-cluster-sync-lab", targets: ["ACSLabExecutable"]),
        // The simulator alone, for scripts. It builds again soonest after an edit of the core.
        .executable(name: "simulator", targets: ["ACSSimulator"]),
        // A node inside a Swift program: docs/swift.md. `TransportKit` has the type of the transports' plugins.
        .library(name: "AutoClusterSyncNode", targets: ["AutoClusterSyncNode", "TransportKit"]),
        .library(name: "AutoClusterSyncHummingbird", targets: ["AutoClusterSyncHummingbird"]),
        .library(name: "TransportInMemory", targets: ["TransportInMemory"]),
        // For transports that live elsewhere: docs/internals/writing-a-transport.md.
        .library(name: "AutoClusterSync", targets: ["AutoClusterSync"]),
        .library(name: "Transport", targets: ["Keys", "Transport", "TransportKit"]),
        .library(name: "TransportConformance", targets: ["TransportConformance"]),
        .library(name: "TransportUDP", targets: ["TransportUDP"]),
        .library(name: "TransportZMQ", targets: ["TransportZMQ"]),
    ],
    dependencies: [
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        // The reader of YAML imports Yams' module CYaml, which is no product. A minor release may change it.
        .package(url: "https://github.com/jpsim/Yams", .upToNextMinor(from: "6.2.2")),
    ],
    targets: [
        // Modules in C.
        .systemLibrary(name: "CACSSQLite", path: "Sources/CShims/CSQLite", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CACSLibZMQ", path: "Sources/CShims/CLibZMQ", providers: [.apt(["libzmq3-dev"])]),
        .systemLibrary(name: "CACSSodium", path: "Sources/CShims/CSodium", providers: [.apt(["libsodium-dev"])]),
        .systemLibrary(name: "CACSZlib", path: "Sources/CShims/CZlib", providers: [.apt(["zlib1g-dev"])]),
        .target(name: "CACSSockets", path: "Sources/CShims/CSockets"),
        .target(name: "CACSSignatures", path: "Sources/CShims/CSignatures", linkerSettings: [.linkedLibrary("crypto")]),
        .target(name: "CACSPages", path: "Sources/Web", exclude: ["client", "docs", "frame", "live"]),
        // Replaces functions of the C library in the whole process, so only `TransportZMQ` depends on it.
        .target(name: "CACSZMQGuard", path: "Sources/CShims/CZMQGuard", publicHeadersPath: "."),
        // Replaces `open` in the whole process. No code calls it by name.
        .target(name: "CACSDispatchGuard", path: "Sources/CShims/CDispatchGuard", publicHeadersPath: "."),
        // Where no Swift module imports them, nothing else tells the linker.
        .target(
            name: "CACSRawLimits", dependencies: ["CACSSQLite", "CACSSodium"], path: "Sources/Harness/CRawLimits",
            linkerSettings: ["sodium", "sqlite3"].map { .linkedLibrary($0) }),
        // The foundations and the core.
        module("ACSRuntime", in: "Runtime", ["CACSSockets"], settings: fast),
        module("Transport", in: "Transport", ["CACSSodium", deques, heaps], settings: fast),
        module("Keys", in: "Keys", ["CACSSodium", "Transport"], settings: fast),
        module("ACSMembership", in: "Membership", ["Transport"], settings: fast),
        module("ACSReplicatedData", in: "ReplicatedData", ["Transport"], settings: fast),
        module(
            "ACSReplication", in: "Replication", ["ACSReplicatedData", "CACSZlib", "Transport", deques], settings: fast),
        module(
            "ACSCluster", in: "Cluster", ["ACSMembership", "ACSReplicatedData", "ACSReplication", "Keys", "Transport"],
            settings: fast),
        // Disk and network.
        module(
            "ACSStore", in: "Store",
            ["ACSAPIValues", "ACSMembership", "ACSReplicatedData", "ACSRuntime", "CACSSQLite", "Transport", deques],
            settings: fast),
        module(
            "TransportKit", in: "TransportKit", ["ACSRuntime", "CACSSockets", "Keys", "Transport", deques, heaps],
            settings: fast),
        module(
            "TransportUDP", in: "TransportUDP",
            ["CACSSockets", "CACSSodium", "Keys", "Transport", "TransportKit", deques]),
        module("ACSZMQWire", in: "ZMQWire", ["Transport", "TransportKit"], settings: inlined),
        module(
            "TransportZMQ", in: "TransportZMQ",
            [
                "ACSRuntime", "ACSZMQWire", "CACSLibZMQ", "CACSSockets", "CACSSodium", "CACSZMQGuard", "Keys",
                "Transport", "TransportKit", deques,
            ]),
        module("TransportInMemory", in: "TransportInMemory", ["Keys", "Transport", "TransportKit"]),
        module("TransportConformance", in: "TransportConformance", ["Transport", "TransportKit"]),
        // A node.
        module("ACSAPIValues", in: "APIValues", [nioCore], settings: inlined),
        module(
            "ACSNodeConfiguration", in: "NodeConfiguration",
            [
                "ACSAPIValues", "ACSMembership", "ACSReplicatedData", "ACSReplication", "ACSRuntime", "ACSStore",
                "Keys", "Transport",
                "TransportKit", logging, nioCore, yams,
            ], settings: unoptimized),
        module(
            "AutoClusterSyncNode", in: "Node",
            [
                "ACSAPIValues", "ACSCluster", "ACSMembership", "ACSNodeConfiguration", "ACSReplicatedData",
                "ACSReplication", "ACSRuntime",
                "ACSStore", "CACSDispatchGuard", "CACSSodium", "Keys", "Transport", "TransportKit", lifecycle, logging,
                nioCore,
            ]),
        // HTTP.
        module(
            "ACSOperations", in: "Operations",
            [
                "ACSAPIValues", "ACSRuntime", "CACSPages", "CACSSodium", httpTypes, hummingbirdCore, lifecycle, nioCore,
                tracing, yams,
            ], exclude: ["README.md"], settings: inlined),
        module(
            "ACSServer", in: "Server",
            [
                "ACSAPIValues", "ACSOperations", "ACSRuntime", httpTypes, hummingbirdCore, lifecycle,
                logging, nioCore, nioExtras, nioHPACK, nioHTTP1, nioHTTP2, nioPosix, nioSSL, nioTLS, nioTypes,
                nioTypesHTTP1, nioTypesHTTP2,
            ], settings: inlined),
        module(
            "ACSREST", in: "REST",
            [
                "ACSAPIValues", "ACSCluster", "ACSMembership", "ACSNodeConfiguration", "ACSOperations",
                "ACSReplicatedData", "ACSReplication", "ACSRuntime", "ACSStore", "AutoClusterSyncNode",
                "CACSSignatures", "CACSSodium", "CACSZlib", "Keys", "Transport", "TransportKit",
                deques, httpTypes, hummingbirdCore, lifecycle, logging, nioCore,
            ]),
        module(
            "AutoClusterSyncHummingbird", in: "HummingbirdSupport",
            [
                "ACSAPIValues", "ACSNodeConfiguration", "ACSOperations", "ACSREST", "ACSReplicatedData",
                "ACSReplication", "ACSRuntime",
                "AutoClusterSyncNode", httpTypes, hummingbird, lifecycle, logging, nioCore,
            ]),
        // What measures or simulates.
        module("ACSReports", in: "Harness/Reports", ["ACSRuntime"]),
        module("ACSWorkloads", in: "Harness/Workloads", ["ACSRuntime", "CACSRawLimits", "CACSSockets", "Transport"]),
        module(
            "ACSBenchmarks", in: "Harness/Benchmarks",
            ["ACSReports", "ACSRuntime", "ACSWorkloads", "CACSRawLimits", "CACSSQLite", "Transport"],
            settings: unoptimized),
        module(
            "ACSSimulation", in: "Harness/Simulation",
            [
                "ACSCluster", "ACSMembership", "ACSReplicatedData", "ACSReplication", "ACSReports", "ACSRuntime",
                "ACSStore", "ACSZMQWire",
                "CACSSQLite", "Keys", "Transport", "TransportKit", "TransportUDP", deques, heaps,
            ], settings: fast),
        module("ACSCommands", in: "Harness/Commands", [argumentParser], settings: unoptimized),
        module(
            "ACSSimulationCommands", in: "Harness/SimulationCommands",
            ["ACSCommands", "ACSReports", "ACSRuntime", "ACSSimulation", "Transport", argumentParser],
            settings: unoptimized),
        .executableTarget(
            name: "ACSSimulator", dependencies: ["ACSCommands", "ACSSimulationCommands", argumentParser],
            path: "Sources/Harness/Simulator", swiftSettings: strict),
        // The program.
        module(
            "ACSImport", in: "Import",
            [
                "ACSAPIValues", "ACSCommands", "ACSNodeConfiguration", "ACSOperations", "ACSREST", "ACSReplicatedData",
                "ACSReplication",
                "ACSRuntime", "ACSStore", "AutoClusterSyncNode", nioCore,
            ]),
        module(
            "AutoClusterSync", in: "App",
            [
                "ACSAPIValues", "ACSBenchmarks", "ACSCluster", "ACSCommands", "ACSImport", "ACSMembership",
                "ACSNodeConfiguration", "ACSOperations", "ACSREST", "ACSReplicatedData", "ACSRuntime", "ACSServer",
                "ACSStore", "ACSWorkloads", "AutoClusterSyncNode", "CACSPages", "CACSSignatures", "CACSSodium",
                "Keys", "Transport", "TransportKit", argumentParser, deques, httpTypes, hummingbirdCore, lifecycle,
                logging, nioCore, nioHTTP1, nioPosix, nioSSL, unixSignals,
            ], exclude: ["Serf/DESIGN.md"], settings: unoptimized),
        .executableTarget(
            name: "ACSExecutable",
            dependencies: ["AutoClusterSync", "TransportKit", "TransportUDP", "TransportZMQ"],
            path: "Sources/Executable", swiftSettings: strict, linkerSettings: selfContained),
        // The laboratory, which `make run` does not build.
        module(
            "ACSLabWorkloads", in: "Harness/LabWorkloads",
            [
                "ACSReplicatedData", "ACSRuntime", "ACSStore", "ACSWorkloads", "AutoClusterSyncNode", "CACSRawLimits",
                "CACSSQLite", "CACSSockets", "CACSSodium", "Transport", httpTypes, hummingbirdCore, lifecycle, logging,
                nioCore, nioPosix,
            ]),
        module(
            "ACSLab", in: "Harness/Lab",
            [
                "ACSBenchmarks", "ACSCommands", "ACSLabWorkloads", "ACSNodeConfiguration", "ACSReplicatedData",
                "ACSReports", "ACSRuntime", "ACSSimulationCommands", "ACSStore", "ACSWorkloads", "AutoClusterSync",
                "AutoClusterSyncNode", "CACSRawLimits", "CACSSQLite", "Keys", "Transport", "TransportKit",
                argumentParser, logging,
            ], settings: unoptimized),
        .executableTarget(
            name: "ACSLabExecutable",
            dependencies: ["ACSLab", "AutoClusterSync", "TransportKit", "TransportUDP", "TransportZMQ"],
            path: "Sources/Harness/LabExecutable", swiftSettings: strict, linkerSettings: selfContained),
        // Tests.
        .target(
            name: "ACSTestSupport", dependencies: ["ACSReplicatedData", "ACSRuntime", "Transport"],
            path: "Tests/Support",
            swiftSettings: strict),
        .target(
            name: "ACSSimulationSupport",
            dependencies: [
                "ACSCluster", "ACSReplicatedData", "ACSSimulation", "ACSStore", "ACSTestSupport", "Transport",
            ],
            path: "Tests/SimulationSupport", swiftSettings: strict),
        // `Tests/Acceptance` runs this program, and compares it with the manual's text.
        .executableTarget(
            name: "ACSReadmeExample", dependencies: ["AutoClusterSyncNode", "TransportUDP"], path: "Tests/ReadmeExample"
        ),
        tests(
            "AppTests", ["ACSLab", "ACSTestSupport", "AutoClusterSync", "TransportUDP", "TransportZMQ", nioLocks],
            exclude: ["client-test.mjs", "docs-test.js"]),
        tests("ArchitectureTests", []),
        tests("BenchmarksTests", ["ACSLab", "TransportInMemory"]),
        tests("ClusterTests", ["ACSSimulationSupport"]),
        tests("FuzzTests", ["ACSSimulationSupport", "AutoClusterSync", "TransportUDP", "TransportZMQ"]),
        tests(
            "HummingbirdSupportTests",
            ["ACSTestSupport", "AutoClusterSyncHummingbird", "TransportUDP", nioHTTP1, nioPosix]),
        tests("ImportTests", ["ACSImport"]),
        tests("MembershipTests", ["ACSMembership", "ACSTestSupport"], resources: [.copy("Fixtures")]),
        tests("NodeTests", ["ACSTestSupport", "AutoClusterSyncNode", "TransportInMemory", "TransportUDP"]),
        tests("OperationsTests", ["ACSServer", inMemoryTracing]),
        tests(
            "ProcessTests", ["ACSTestSupport", "AutoClusterSync", "TransportUDP", "TransportZMQ"],
            exclude: ["Shims", "delay.py", "orm.py", "schemathesis.toml", "schemathesis_hooks.py"]),
        tests("PrometheusTests", ["ACSREST"]),
        tests("ReplicationTests", ["ACSSimulationSupport"]),
        tests("SerfRPCTests", ["AutoClusterSync"]),
        tests("SimulationTests", ["ACSSimulationSupport"], exclude: ["campaigns.txt", "regressions.txt"]),
        tests("StoreTests", ["ACSSimulationSupport"]),
        tests(
            "TransportConformanceTests",
            ["ACSTestSupport", "TransportConformance", "TransportInMemory", "TransportUDP", "TransportZMQ"]),
        tests("TransportKitTests", ["ACSTestSupport", "TransportKit"]),
        tests("TransportTests", ["Transport"]),
        tests("TransportUDPTests", ["ACSTestSupport", "TransportUDP"], resources: [.copy("Fixtures")]),
        tests("TransportZMQTests", ["ACSTestSupport", "TransportZMQ"]),
    ]
)

// SwiftPM compiles a module again only if a direct dependency has changed. A test with the old layout of a type would
// crash, so each test depends directly on all modules below it.
for test in package.targets where test.isTest {
    func names(_ target: Target) -> [String] {
        target.dependencies.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } }
    }
    var open: [String] = names(test)
    while let name = open.popLast() {
        let new: [String] = package.targets.filter { $0.name == name }.flatMap(names).filter {
            !names(test).contains($0)
        }
        test.dependencies += new.map { .byName(name: $0) }
        open += new
    }
}

// All test modules link into one program. `scripts/build-sanitized` names the few that it needs, with commas between them.
// It builds without an index, but SwiftPM looks for tests in one, so only these modules write it.
if let wanted: [Substring] = Context.environment["AUTO_CLUSTER_SYNC_TEST_MODULES"]?.split(separator: ","),
    let index: String = Context.environment["AUTO_CLUSTER_SYNC_TEST_INDEX"]
{
    package.targets.removeAll { $0.isTest && !wanted.contains($0.name[...]) }
    for test in package.targets where test.isTest {
        test.swiftSettings?.append(.unsafeFlags(["-index-store-path", index, "-index-ignore-system-modules"]))
    }
}
