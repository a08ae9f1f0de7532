internal import ACSWorkloads
internal import Foundation

/// A new directory for this benchmark alone.
package struct TemporaryDirectory: Sendable {
    package let path: String

    package init(in directory: String) throws {
        var template = Array("\(directory)/auto-cluster-sync-bench-XXXXXX".utf8CString)
        let made = template.withUnsafeMutableBufferPointer { $0.baseAddress.flatMap { mkdtemp($0) } != nil }
        guard made else { throw BenchmarkError.system("no directory can be made in \(directory)") }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Removes the directory with its contents. Files that cannot be removed stay.
    package func remove() { try? FileManager.default.removeItem(atPath: path) }
}
