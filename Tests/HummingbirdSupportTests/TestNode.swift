import AutoClusterSyncNode
import Foundation
import Logging

let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// Makes a node that stands alone, whose files last for `body`.
func withNode(_ configuration: Node.Configuration, _ body: (Node) async throws -> Void) async throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("hummingbird-\(UUID())")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    var configuration = configuration
    configuration.databasePath = folder.path + "/node.db"
    try await body(Node(configuration, logger: quiet))
}
