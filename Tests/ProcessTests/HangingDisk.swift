import Foundation

/// The disk of one node, which a test can stop. A preloaded library holds each sync while a file exists.
struct HangingDisk {
    private let file: URL
    private let library: URL

    /// Compiles the library into `directory`.
    init(in directory: URL) throws {
        file = directory.appendingPathComponent("hang")
        library = directory.appendingPathComponent("hang.so")
        let source = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Shims/hang.c")
        try Companion.run(["/usr/bin/env", "clang", "-shared", "-fPIC", "-O1", "-o", library.path, source.path])
    }

    /// Command prefix: executes the following command with this disk.
    var launcher: [String] { ["/usr/bin/env", "LD_PRELOAD=\(library.path)", "HANG_FILE=\(file.path)"] }

    /// Whether a sync waits.
    var isHolding: Bool { (try? Data(contentsOf: file))?.isEmpty == false }

    func hang() throws { try Data().write(to: file) }

    func release() throws { try FileManager.default.removeItem(at: file) }
}
