internal import ACSRuntime
internal import DequeModule
internal import Logging

internal import class Foundation.NSLock

/// Keeps the recent lines of the log, and hands lines to the clients of `serf monitor`.
///
/// `@unchecked Sendable`: all mutable state is touched under `lock` only.
final class LogTap: @unchecked Sendable {
    static let maxRecentCount = 512
    /// Longer lines are cut.
    static let maxLineBytes = 1_024

    private let lock = NSLock()
    /// Saves the lock in `level` while there is no watcher.
    private let isWatched = AtomicFlag()
    private var recent: Deque<(level: Logger.Level, line: String)> = []
    private var watchers: [Int: (level: Logger.Level, onLine: @Sendable (String) -> Void)] = [:]
    private var lastID = 0

    /// The lowest level that a watcher wants; `nil` without watchers.
    var level: Logger.Level? { isWatched.isSet ? lock.withLock { watchers.values.lazy.map(\.level).min() } : nil }

    /// `text` ends with a line break. Later watchers get the line only if `isKept`.
    func add(_ text: String, at level: Logger.Level, isKept: Bool) {
        let line = String(decoding: text.utf8.dropLast().prefix(Self.maxLineBytes), as: UTF8.self)
        lock.withLock {
            if isKept { recent.append((level, line)) }
            if recent.count > Self.maxRecentCount { recent.removeFirst() }
            for watcher in watchers.values where level >= watcher.level { watcher.onLine(line) }
        }
    }

    /// Reports the recent lines, and then new ones until cancelled. `onLine` must neither block nor log.
    func watch(from level: Logger.Level, _ onLine: @escaping @Sendable (String) -> Void) async {
        let id = lock.withLock {
            lastID += 1
            watchers[lastID] = (level, onLine)
            isWatched.set()
            for entry in recent where entry.level >= level { onLine(entry.line) }
            return lastID
        }
        while !Task.isCancelled { try? await Task.sleep(for: .seconds(60)) }
        lock.withLock {
            watchers[id] = nil
            isWatched.set(!watchers.isEmpty)
        }
    }
}
