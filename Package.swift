// swift-tools-version: 6.2
import PackageDescription

#if canImport(Glibc)
import Glibc
#endif

let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6), .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"), .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
]

let deques: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let heaps: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")

/// The compiler inlines and specialises code of a module in the modules above it.
let inlined: [SwiftSetting] = [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]

/// For the engines, the store and the simulator. Without optimisation, simulated clusters take seven times as long.
let fast: [SwiftSetting] = inlined + [.unsafeFlags(["-O"], .when(configuration: .debug))]

/// With packed relocations a start reads 3 MB less. The loader of a glibc before 2.36 refuses a program that has them,
/// and the linker does not check for that.
func packedRelocations() -> [String] {
    #if canImport(Glibc)
    var text = [CChar](repeating: 0, count: 64)
    confstr(Int32(_CS_GNU_LIBC_VERSION), &text, text.count)
    let version = text.split { isdigit(Int32($0)) == 0 }.map { atoi(Array($0) + [0]) }
    if !version.lexicographicallyPrecedes([2, 36]) { return ["-zpack-relative-relocs"] }
    #endif
    return []
}

/// No library looks up symbols of the program. The functions that a node uses lie side by side, if the build has
/// `--toolset toolset.json`: see CONTRIBUTING.md.
let compact: LinkerSetting = .unsafeFlags(
    ["-use-ld=lld"]
        + (packedRelocations() + [
            "--no-export-dynamic", "--icf=safe", "--no-warn-symbol-ordering",
            "--symbol-ordering-file=\(Context.packageDirectory)/Sources/Executable/symbol-order.txt",
        ]).flatMap { ["-Xlinker", $0] }, .when(configuration: .release))

let package = Package(
    name: "auto-cluster-sync",
    products: [
        .executable(name: "auto-cluster-sync", targets: ["Executable"]),
        // The simulator alone, for scripts.
        .executable(name: "simulator", targets: ["Simulator"]),
        // A node inside a Swift program: docs/library.md. `TransportKit` has the type of the transports' plugins.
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
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        // Only for tests.
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        // Only for `swift package generate-documentation`.
        .package(url: "https://github.com/swiftlang/swift-docc-plugin", from: "1.5.0"),
    ],
    targets: [
        .systemLibrary(name: "CSQLite", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CLibZMQ", providers: [.apt(["libzmq3-dev"])]),
        .systemLibrary(name: "CSodium", providers: [.apt(["libsodium-dev"])]),
        .target(name: "CSockets"),
        .target(name: "CPages", exclude: ["docs", "frame", "live"]),
        // Replaces functions of the C library in the whole process, so only `TransportZMQ` depends on it.
        .target(name: "CZMQGuard", publicHeadersPath: "."),
        // Where no Swift module imports them, nothing else tells the linker.
        .target(
            name: "CRawLimits", dependencies: ["CSQLite", "CSodium"],
            linkerSettings: ["sodium", "sqlite3"].map { .linkedLibrary($0) }),
        .target(name: "Runtime", dependencies: ["CSockets"], exclude: ["DESIGN.md"], swiftSettings: strict + fast),
        .target(name: "Reports", exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(name: "Prometheus", exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "APIValues", dependencies: [.product(name: "NIOCore", package: "swift-nio")], exclude: ["DESIGN.md"],
            swiftSettings: strict + inlined),
        .target(
            name: "OperationsServer",
            dependencies: [
                "APIValues", "Operations", "Runtime",
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHPACK", package: "swift-nio-http2"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOHTTP2", package: "swift-nio-http2"),
                .product(name: "NIOHTTPTypes", package: "swift-nio-extras"),
                .product(name: "NIOHTTPTypesHTTP1", package: "swift-nio-extras"),
                .product(name: "NIOHTTPTypesHTTP2", package: "swift-nio-extras"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "NIOTLS", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], path: "Sources/Server", exclude: ["DESIGN.md"], swiftSettings: strict + inlined),
        .target(
            name: "Operations",
            dependencies: [
                "APIValues", "CPages", "CSodium", "Runtime",
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
                .product(name: "Yams", package: "Yams"),
            ], exclude: ["DESIGN.md", "README.md"], swiftSettings: strict + inlined),
        .target(
            name: "Cluster", dependencies: ["Keys", "Membership", "Replication", "Transport"], exclude: ["DESIGN.md"],
            swiftSettings: strict + fast),
        .target(
            name: "Transport", dependencies: [deques, heaps],
            exclude: ["DESIGN.md"], swiftSettings: strict + fast),
        .target(
            name: "TransportKit",
            dependencies: [
                "CSockets", "Keys", "Runtime", "Transport", deques,
                heaps,
            ],
            exclude: ["DESIGN.md"], swiftSettings: strict + fast),
        .target(
            name: "TransportInMemory", dependencies: ["Keys", "Transport", "TransportKit"], exclude: ["DESIGN.md"],
            swiftSettings: strict),
        .target(
            name: "Membership", dependencies: ["Transport"], exclude: ["DESIGN.md"], swiftSettings: strict + fast),
        .target(
            name: "Replication", dependencies: ["Transport", deques], exclude: ["DESIGN.md"],
            swiftSettings: strict + fast),
        .target(
            name: "Store", dependencies: ["CSQLite", "Membership", "Replication", "Runtime", "Transport", deques],
            exclude: ["DESIGN.md"], swiftSettings: strict + fast),
        .target(
            name: "Keys", dependencies: ["CSodium", "Transport"], exclude: ["DESIGN.md"],
            swiftSettings: strict + fast),
        .target(
            name: "ZMQWire", dependencies: ["Transport", "TransportKit"], exclude: ["DESIGN.md"],
            swiftSettings: strict + inlined),
        .target(
            name: "TransportZMQ",
            dependencies: [
                "CLibZMQ", "CSockets", "CSodium", "CZMQGuard", "Keys", "Runtime", "Transport", "TransportKit",
                "ZMQWire", deques,
            ],
            exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "TransportUDP",
            dependencies: ["CSockets", "CSodium", "Keys", "Transport", "TransportKit", deques],
            exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "SerfRPC",
            dependencies: [
                "Membership",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ], exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "Simulation",
            dependencies: [
                "CSQLite", "Cluster", "Keys", "Membership", "Replication", "Reports", "Runtime", "Store", "Transport",
                "TransportKit", "TransportUDP", "ZMQWire", deques, heaps,
            ],
            exclude: ["DESIGN.md"], swiftSettings: strict + fast),
        .target(
            name: "Commands",
            dependencies: [
                "Reports", "Runtime", "Simulation", "Transport",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ], exclude: ["DESIGN.md"], swiftSettings: strict),
        .executableTarget(
            name: "Simulator",
            dependencies: ["Commands", .product(name: "ArgumentParser", package: "swift-argument-parser")],
            swiftSettings: strict),
        .target(
            name: "Benchmarks",
            dependencies: [
                "AutoClusterSyncNode", "CRawLimits", "CSQLite", "CSockets", "Replication", "Reports", "Runtime",
                "Store",
                "Transport",
                .product(name: "Logging", package: "swift-log"),
            ], exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "NodeConfiguration",
            dependencies: [
                "APIValues", "Keys", "Membership", "Replication", "Runtime", "Store", "Transport", "TransportKit",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "Yams", package: "Yams"),
            ], exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "AutoClusterSyncNode",
            dependencies: [
                "APIValues", "Cluster", "Keys", "Membership", "NodeConfiguration", "Replication", "Runtime", "Store",
                "Transport", "TransportKit",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], path: "Sources/Node", exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "NodeREST",
            dependencies: [
                "APIValues", "AutoClusterSyncNode", "Cluster", "Keys", "Membership", "NodeConfiguration", "Operations",
                "Prometheus", "Replication", "Reports", "Runtime", "Store", "Transport", "TransportKit", deques,
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], path: "Sources/REST", exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "AutoClusterSyncHummingbird",
            dependencies: [
                "APIValues", "AutoClusterSyncNode", "NodeConfiguration", "NodeREST", "Operations", "Replication",
                "Runtime", "Store",
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], path: "Sources/HummingbirdSupport", exclude: ["DESIGN.md"], swiftSettings: strict),
        .target(
            name: "AutoClusterSync",
            dependencies: [
                "APIValues", "AutoClusterSyncNode", "Benchmarks", "CPages", "Cluster", "Commands", "Keys", "Membership",
                "NodeConfiguration", "NodeREST", "Operations", "OperationsServer", "Prometheus", "Replication",
                "Reports", "Runtime", "SerfRPC", "Store", "Transport", "TransportKit", deques,
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
                .product(name: "Yams", package: "Yams"),
            ], path: "Sources/App", exclude: ["DESIGN.md", "RecordFiles/DESIGN.md"],
            swiftSettings: strict),
        .executableTarget(
            name: "Executable", dependencies: ["AutoClusterSync", "TransportKit", "TransportUDP", "TransportZMQ"],
            exclude: ["symbol-order.txt"], swiftSettings: strict, linkerSettings: [compact]),
        // The conformance suite of transports, for plugins outside of this package too.
        .target(
            name: "TransportConformance", dependencies: ["Transport", "TransportKit"], exclude: ["DESIGN.md"],
            swiftSettings: strict),
        .target(
            name: "TestSupport", dependencies: ["Cluster", "Replication", "Runtime", "Simulation", "Transport"],
            path: "Tests/Support",
            swiftSettings: strict),
        .testTarget(
            name: "FuzzTests",
            dependencies: [
                "APIValues", "AutoClusterSync", "AutoClusterSyncNode", "Cluster", "Executable", "Keys", "Membership",
                "NodeConfiguration", "NodeREST", "Operations", "OperationsServer",
                "Replication", "Simulation", "SerfRPC", "Store", "TestSupport", "Transport", "TransportKit",
                "TransportUDP", "TransportZMQ", "ZMQWire",
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ], swiftSettings: strict),
        .testTarget(
            name: "StoreTests",
            dependencies: [
                "CSQLite", "Membership", "Replication", "Runtime", "Simulation", "Store", "TestSupport", "Transport",
            ],
            swiftSettings: strict),
        .testTarget(
            name: "TransportUDPTests",
            dependencies: ["CSockets", "CSodium", "Keys", "TestSupport", "Transport", "TransportKit", "TransportUDP"],
            resources: [.copy("Fixtures")], swiftSettings: strict),
        .testTarget(
            name: "TransportZMQTests",
            dependencies: [
                "CLibZMQ", "CSockets", "Keys", "TestSupport", "Transport", "TransportKit", "TransportZMQ", "ZMQWire",
            ],
            swiftSettings: strict),
        .testTarget(
            name: "TransportConformanceTests",
            dependencies: [
                "Keys", "TestSupport", "Transport", "TransportConformance", "TransportInMemory", "TransportKit",
                "TransportUDP", "TransportZMQ",
            ], swiftSettings: strict),
        .testTarget(
            name: "NodeTests",
            dependencies: [
                "AutoClusterSyncNode", "Store", "TestSupport", "Transport", "TransportInMemory", "TransportKit",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], swiftSettings: strict),
        .testTarget(
            name: "HummingbirdSupportTests",
            dependencies: [
                "AutoClusterSyncHummingbird", "AutoClusterSyncNode", "TestSupport",
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], swiftSettings: strict),
        .testTarget(
            name: "AppTests",
            dependencies: [
                "APIValues", "AutoClusterSync", "AutoClusterSyncNode", "Cluster", "Executable", "Keys", "Membership",
                "NodeConfiguration", "NodeREST", "Operations", "OperationsServer",
                "Prometheus", "Replication", "Runtime", "Store", "TestSupport", "Transport", "TransportKit",
                "TransportUDP", "TransportZMQ",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], exclude: ["docs-test.js"], swiftSettings: strict),
        .testTarget(
            name: "RecordFilesTests", dependencies: ["APIValues", "AutoClusterSync", "NodeConfiguration", "Transport"],
            swiftSettings: strict),
        .testTarget(name: "ArchitectureTests", swiftSettings: strict),
        .testTarget(
            name: "OperationsTests",
            dependencies: [
                "APIValues", "Operations", "OperationsServer",
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "InMemoryTracing", package: "swift-distributed-tracing"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], swiftSettings: strict),
        .testTarget(
            name: "PrometheusTests",
            dependencies: ["Prometheus"],
            swiftSettings: strict),
        .testTarget(
            name: "BenchmarksTests", dependencies: ["Benchmarks", "Reports", "Transport", "TransportInMemory"],
            swiftSettings: strict),
        .testTarget(
            name: "SerfRPCTests",
            dependencies: [
                "Membership", "SerfRPC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ], swiftSettings: strict),
        .testTarget(name: "TransportTests", dependencies: ["Transport"], swiftSettings: strict),
        .testTarget(
            name: "TransportKitTests", dependencies: ["Keys", "TestSupport", "Transport", "TransportKit"],
            swiftSettings: strict),
        .testTarget(
            name: "MembershipTests", dependencies: ["Membership", "TestSupport", "Transport"],
            resources: [.copy("Fixtures")],
            swiftSettings: strict),
        .testTarget(
            name: "ClusterTests",
            dependencies: ["Cluster", "Keys", "Membership", "Replication", "Simulation", "TestSupport", "Transport"],
            swiftSettings: strict),
        .testTarget(
            name: "ReplicationTests", dependencies: ["Replication", "Simulation", "TestSupport", "Transport"],
            swiftSettings: strict),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["Cluster", "Membership", "Replication", "Simulation", "Store", "TestSupport", "Transport"],
            exclude: ["regressions.txt"],
            swiftSettings: strict),
        .testTarget(
            name: "ProcessTests",
            dependencies: [
                "APIValues", "AutoClusterSync", "CSQLite", "Executable", "Membership", "NodeConfiguration", "NodeREST",
                "Prometheus", "Runtime", "TestSupport",
                "Transport", "TransportKit",
                .product(name: "Yams", package: "Yams"),
            ], exclude: ["Shims", "delay.py", "orm.py", "schemathesis.toml"],
            swiftSettings: strict),
    ]
)

// For `scripts/build-tests`. The tests need internal declarations, and need no optimisation themselves.
// Warnings are errors only here: a later compiler or dependency must not break the build of a user.
if Context.environment["AUTO_CLUSTER_SYNC_TESTABLE"] != nil {
    // `scripts/check-library` runs this program, and compares it with the README.
    package.targets.append(
        .executableTarget(
            name: "ReadmeExample", dependencies: ["AutoClusterSyncNode", "TransportUDP"], path: "Tests/ReadmeExample",
            swiftSettings: []))
    // A separate job for the module's interface would expand the macros of all tests a second time.
    let unoptimised = ["-Onone", "-no-emit-module-separately-wmo"]
    for target in package.targets {
        let isTest = target.isTest || ["TestSupport", "TransportConformance"].contains(target.name)
        target.swiftSettings?.append(.unsafeFlags(["-enable-testing"] + (isTest ? unoptimised : [])))
        target.swiftSettings?.append(.treatAllWarnings(as: .error))
    }
}

// For `scripts/check-quick`, which starts no processes, and links after each edit.
if Context.environment["AUTO_CLUSTER_SYNC_QUICK"] != nil {
    package.targets.removeAll { $0.name == "ProcessTests" }
    package.targets.first(where: \.isTest)?.linkerSettings = [.unsafeFlags(["-use-ld=lld"])]
}
