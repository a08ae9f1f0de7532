internal import ArgumentParser
internal import Foundation

/// The directory for the databases of benchmarks.
package struct BenchDirectory: ParsableArguments {
    @Option(help: "Where the databases are put. (default: the directory for temporary files)") var directory: String?

    package init() {}

    /// The absolute path. Throws if no file can be created there.
    package func checked() throws -> String {
        let directory = directory ?? FileManager.default.temporaryDirectory.path
        var isDirectory: ObjCBool = false
        guard FileManager.default.fileExists(atPath: directory, isDirectory: &isDirectory), isDirectory.boolValue,
            FileManager.default.isWritableFile(atPath: directory)
        else { throw ValidationError("--directory: \(directory) is not a directory that can be written to") }
        return URL(fileURLWithPath: directory).path
    }
}
