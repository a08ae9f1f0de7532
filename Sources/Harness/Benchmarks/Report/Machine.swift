internal import ACSRuntime
internal import CACSRawLimits
internal import CACSSQLite
internal import Glibc

/// The machine and the software versions that figures were measured with.
package struct Machine: Encodable, Sendable {
    /// The name in `/proc/cpuinfo`.
    package var processor: String
    /// Number of processors that are online.
    package var cores: Int
    /// Memory in units of 2^20 bytes.
    package var memoryMegabytes: Int
    /// Release of the Linux kernel.
    package var kernel: String
    /// Name and version of the distribution.
    package var system: String
    /// Type of the file system that holds the databases.
    package var fileSystem: String
    /// Version of this program.
    package var version: String
    /// Version of the Swift compiler.
    package var swift: String
    /// Version of the loaded SQLite library.
    package var sqlite: String
    /// Version of the loaded libzmq library, or `none`.
    package var zeroMQ: String

    /// Describes this machine. `directory`: where the databases are put. `version`: the version of this program.
    package init(directory: String, version: String) {
        processor = String(KernelFile.value(of: "model name\t:", in: "/proc/cpuinfo") ?? "unknown")
        cores = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        memoryMegabytes = sysconf(Int32(_SC_PHYS_PAGES)) / ((1 << 20) / sysconf(Int32(_SC_PAGESIZE)))
        kernel = KernelFile.text(of: "/proc/sys/kernel/osrelease")
        system = String(KernelFile.value(of: "PRETTY_NAME=", in: "/etc/os-release") ?? "unknown").filter { $0 != "\"" }
        fileSystem = Self.fileSystem(of: directory)
        self.version = version
        swift = Self.swiftVersion
        sqlite = String(cString: sqlite3_libversion())
        zeroMQ = rl_zmq_version().map { String(cString: $0) } ?? "none"
    }

    var facts: [(String, String)] {
        [
            ("machine", "\(cores) cores, \(processor), \(memoryMegabytes) MB, \(fileSystem)"),
            ("system", "\(system), Linux \(kernel)"),
            ("versions", "auto-cluster-sync \(version), Swift \(swift), SQLite \(sqlite), libzmq \(zeroMQ)"),
        ]
    }

    private static var swiftVersion: String {
        #if swift(>=6.4)
        "6.4 or later"
        #elseif swift(>=6.3)
        "6.3"
        #else
        "6.2"
        #endif
    }

    /// The type of the innermost mount that contains `directory`.
    private static func fileSystem(of directory: String) -> String {
        guard let resolved = realpath(directory, nil) else { return "unknown" }
        defer { free(resolved) }
        let path = String(cString: resolved)
        var best = (length: -1, type: "unknown")
        for line in KernelFile.text(of: "/proc/mounts").split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count >= 3 else { continue }
            let mount = String(fields[1])
            let isAbove = mount == "/" || path == mount || path.hasPrefix(mount + "/")
            if isAbove, mount.utf8.count >= best.length { best = (mount.utf8.count, String(fields[2])) }
        }
        return best.type
    }
}
