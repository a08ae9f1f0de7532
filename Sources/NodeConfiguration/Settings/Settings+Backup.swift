extension Settings {
    /// The settings below `node.backup`.
    package struct Backup: Sendable, Equatable {
        /// `nil`: the node makes no backups by itself.
        package var directory: String?
        /// From one good backup to the next; at least a second.
        package var interval: Duration = .seconds(3_600)
        /// The number of good backups that stay; at least one.
        package var keepCount: Int = 24

        package init() {}

        /// Whether `node.backup.interval` accepts this text, and YAML needs no quotes for it.
        package static func isInterval(_ text: String) -> Bool {
            text.utf8.allSatisfy { $0.isLetterOrDigit || $0 == UInt8(ascii: ".") }
                && ValueRule<Duration>.backupInterval.parse(text) != nil
        }

        /// The warning of a schedule without a directory.
        var warning: ConfigurationFault? {
            guard directory == nil, self != Backup() else { return nil }
            return ConfigurationFault(location: "node.backup", message: "without directory the node makes no backups")
        }
    }
}

extension ValueRule<Duration> {
    /// The names of backups differ by whole seconds.
    static var backupInterval: Self {
        Self(expectation: "a duration from 1s to 365d, in seconds or with a unit (s, m, h, d, w)", noun: "duration") {
            longSeconds.parse($0).flatMap { $0 >= .seconds(1) ? $0 : nil }
        }
    }
}

extension SettingsTable {
    static let backup: [Setting] = [
        Setting(
            "node.backup.directory", .path,
            "The node writes verified backups into this directory, and creates it if its parent exists. Default: no backups."
        ) { $0.settings.backup.directory = $1 },
        Setting(
            "node.backup.interval", .backupInterval, default: "1h", "Time from one good backup to the next: 1s to 365d."
        ) { $0.settings.backup.interval = $1 },
        Setting(
            "node.backup.keep", .count(1...10_000), default: "24",
            "The number of good backups that stay: 1 to 10000. The oldest is removed after a new one was verified."
        ) { $0.settings.backup.keepCount = $1 },
    ]
}
