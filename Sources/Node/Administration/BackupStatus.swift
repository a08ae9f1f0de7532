/// How the scheduled backups of a node stand.
package struct BackupStatus: Sendable, Equatable {
    /// See `Settings.Backup.interval`.
    package let interval: Duration
    /// Why the backup that is due is missing, or why old ones stay, as a clause.
    package internal(set) var fault: String?
    var lastGood: BackupDirectory.File?
    /// The node's time at this look.
    var milliseconds: Int64 = 0

    /// The path of the last good backup, and its age in whole seconds; `nil`: there is none.
    package var last: (path: String, ageSeconds: Int)? {
        // After a wrong clock, a time in the future must not pass for a recent one.
        lastGood.map { ($0.path, Int(abs(milliseconds - $0.milliseconds) / 1_000)) }
    }
}
