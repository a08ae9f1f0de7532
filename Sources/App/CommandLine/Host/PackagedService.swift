internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Glibc

/// The service of the Debian package, as `deploy/debian/auto-cluster-sync.service` describes it.
enum PackagedService {
    static let user: String = "auto-cluster-sync"
    static let folder: String = "/etc/auto-cluster-sync"
    static let configuration: String = folder + "/config.yaml"
    static let workingDirectory: String = "/var/lib/auto-cluster-sync"

    /// The user that the service last ran as, to whom systemd has given the directory; `nil`: it has never run.
    static var lastUserID: uid_t? {
        var status = stat()
        return stat(workingDirectory, &status) == 0 ? status.st_uid : nil
    }

    /// Whether `file` is the service's configuration, and this process runs outside the service's unit.
    static func isSeenFromOutside(_ file: String) -> Bool {
        (file == configuration || FileLocator.isSameFile(file, configuration)) && getpwnam(user) != nil
            && Environment["STATE_DIRECTORY"] != workingDirectory
    }

    /// Takes the service's working directory.
    static func enterDirectory() {
        // The directory is missing before the first start, and closed to other users.
        if chdir(workingDirectory) != 0 { _ = chdir(folder) }
    }

    /// Takes the service's user and groups for good. Returns `false` unless this process was root's.
    static func becomeUser() throws -> Bool {
        guard geteuid() == 0, let entry = getpwnam(user)?.pointee else { return false }
        guard initgroups(user, entry.pw_gid) == 0, setgid(entry.pw_gid) == 0, setuid(entry.pw_uid) == 0 else {
            throw SystemFailure(cannot: "become the user \(user)")
        }
        // Now `~/` is the home of that user.
        unsetenv("HOME")
        return true
    }
}
