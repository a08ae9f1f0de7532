package import ACSWorkloads
internal import Glibc

/// Measures how often the file system of a directory makes a block durable.
package enum DiskLimit {
    private static let blockBytes = 4_096

    /// Writes a block of 4 KiB over the previous one and calls fdatasync, again and again, as for a log that was
    /// truncated and begun anew. Blocks for `seconds`. Returns the number of writes per second.
    package static func writesPerSecond(in directory: String, seconds: Double) throws(BenchmarkError) -> Double {
        let path = "\(directory)/fdatasync"
        let file = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .system("\(path) cannot be made") }
        defer {
            close(file)
            unlink(path)
        }
        var block = [UInt8](repeating: 0, count: blockBytes)
        func writeBlock() throws(BenchmarkError) {
            block[0] &+= 1
            guard pwrite(file, block, blockBytes, 0) == blockBytes, fdatasync(file) == 0 else {
                throw .system("\(path) cannot be written")
            }
        }
        // The first write also makes the file longer.
        try writeBlock()
        var count = 0
        let stopwatch = Stopwatch()
        while stopwatch.seconds < seconds {
            try writeBlock()
            count += 1
        }
        return Double(count) / stopwatch.seconds
    }
}
