package import ACSWorkloads
internal import ACSRuntime
package import Foundation

/// The processes of a benchmark and the directory of their files. `endAll` ends every process and removes the
/// directory; any thread may call it.
///
/// `@unchecked Sendable`: all mutable state is touched under `lock` only.
package final class Fleet: @unchecked Sendable {
    /// The ports that `freePorts` has not tried yet. A node that has not started yet does not hold its ports.
    private static let untriedPorts = LockedBox((UInt16(10_000)..<20_000).shuffled())

    package let executable: String
    private let temporary: TemporaryDirectory
    private let lock = NSLock()
    private var running: [Process] = []
    private var isEnded = false

    /// Makes a new directory in `parent`. `executable`: the path of the program to start; `nil`: this program.
    package init(executable: String? = nil, in parent: String) throws {
        guard let executable = executable ?? Bundle.main.executablePath else {
            throw BenchmarkError.failed("this program does not know where it is")
        }
        self.executable = executable
        temporary = try TemporaryDirectory(in: parent)
    }

    package var directory: String { temporary.path }

    /// Starts the program with `arguments`, and appends its output to the file `log`. `output`: a file for the standard
    /// output alone.
    package func start(_ arguments: [String], log: String, output: String? = nil) throws -> Process {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: executable)
        process.arguments = arguments
        process.currentDirectoryURL = URL(fileURLWithPath: directory)
        process.standardInput = FileHandle.nullDevice
        let handles: [FileHandle] = try ([log] + [output].compactMap(\.self)).map(Self.appending)
        // Foundation would keep the handles open for ever.
        defer { for handle in handles { try? handle.close() } }
        (process.standardOutput, process.standardError) = (handles.last, handles.first)
        return try lock.withLock {
            guard !isEnded else { throw BenchmarkError.failed("interrupted") }
            try process.run()
            running.append(process)
            return process
        }
    }

    /// Waits up to `seconds` for the process to end, then kills it.
    package func end(_ process: Process, after seconds: Double = 0) {
        let stopwatch = Stopwatch()
        while process.isRunning, stopwatch.seconds < seconds { usleep(1_000) }
        if process.isRunning { kill(process.processIdentifier, SIGKILL) }
        process.waitUntilExit()
        lock.withLock { running.removeAll { $0 === process } }
    }

    /// Kills the running processes and removes the directory.
    package func endAll() {
        let processes = lock.withLock {
            isEnded = true
            defer { running = [] }
            return running
        }
        for process in processes where process.isRunning { kill(process.processIdentifier, SIGKILL) }
        for process in processes { process.waitUntilExit() }
        temporary.remove()
    }

    /// Runs `body`, and then ends the fleets. A cancellation ends them at once.
    package static func ending<Value>(_ fleets: [Fleet], after body: () async throws -> Value) async rethrows -> Value {
        defer { for fleet in fleets { fleet.endAll() } }
        return try await withTaskCancellationHandler {
            try await body()
        } onCancel: {
            for fleet in fleets { fleet.endAll() }
        }
    }

    /// Ports that were free a moment ago, each given out once. They lie below the ports that Linux gives to
    /// connections, of which a large cluster opens thousands while its last nodes start.
    package static func freePorts(_ count: Int) throws(BenchmarkError) -> [UInt16] {
        var ports: [UInt16] = []
        while ports.count < count {
            guard let port = untriedPorts.update({ $0.popLast() }) else { throw .failed("no free port") }
            if isFree(port) { ports.append(port) }
        }
        return ports
    }

    private static func appending(to path: String) throws -> FileHandle {
        if !FileManager.default.fileExists(atPath: path) {
            _ = FileManager.default.createFile(atPath: path, contents: nil)
        }
        let handle: FileHandle = try FileHandle(forWritingTo: URL(fileURLWithPath: path))
        try handle.seekToEnd()
        return handle
    }

    private static func isFree(_ port: UInt16) -> Bool {
        [SOCK_STREAM, SOCK_DGRAM].allSatisfy { kind in
            let descriptor = socket(AF_INET, Int32(kind.rawValue), 0)
            guard descriptor >= 0 else { return false }
            defer { close(descriptor) }
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
            address.sin_port = port.bigEndian
            return withUnsafePointer(to: &address) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
                }
            }
        }
    }
}
