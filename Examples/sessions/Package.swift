// swift-tools-version: 6.2
import PackageDescription

let package: Package = Package(
    name: "sessions",
    dependencies: [
        .package(name: "auto-cluster-sync", path: "../.."),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
    ],
    targets: [
        .executableTarget(
            name: "sessions",
            dependencies: [
                .product(name: "AutoClusterSyncHummingbird", package: "auto-cluster-sync"),
                .product(name: "AutoClusterSyncNode", package: "auto-cluster-sync"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "TransportUDP", package: "auto-cluster-sync"),
            ], path: "Sources")
    ]
)
