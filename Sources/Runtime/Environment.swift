internal import Glibc

/// The environment variables of this process.
package enum Environment {
    /// `nil` for a variable that is missing or empty.
    package static subscript(name: String) -> String? { content(of: name).flatMap { $0.isEmpty ? nil : $0 } }

    /// `nil` for a variable that is missing.
    @Sendable package static func content(of name: String) -> String? { getenv(name).map { String(cString: $0) } }

    /// Replaces `~/` and `~user/` at the start of a path by the home directory, as a shell does.
    package static func expandingHome(in path: String) -> String {
        guard path.hasPrefix("~"), let slash = path.firstIndex(of: "/") else { return path }
        let user = String(path[..<slash].dropFirst())
        guard let home = (user.isEmpty ? Self["HOME"] : nil) ?? home(of: user) else { return path }
        return (home == "/" ? "" : home) + path[slash...]
    }

    /// - Parameter user: empty for the user of this process.
    private static func home(of user: String) -> String? {
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: 16 << 10) { buffer in
            guard let start = buffer.baseAddress else { return nil }
            var entry = passwd()
            var found: UnsafeMutablePointer<passwd>?
            _ =
                user.isEmpty
                ? getpwuid_r(geteuid(), &entry, start, buffer.count, &found)
                : getpwnam_r(user, &entry, start, buffer.count, &found)
            return found == nil ? nil : String(cString: entry.pw_dir)
        }
    }
}
