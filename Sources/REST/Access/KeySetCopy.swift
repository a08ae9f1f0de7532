internal import ACSNodeConfiguration
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Foundation
internal import Logging

/// The last fetched key set, on the disk. The file has the URL in its first line, so it does not outlive a change of the
/// login service. No fetch waits for a write: a stalled disk must not keep a withdrawn key valid.
final class KeySetCopy: Sendable {
    private struct State {
        /// The last keys that were to be written, and when.
        var last: (keys: [SigningKey], time: ContinuousClock.Instant)?
        /// The newest text that waits for the disk.
        var waiting: String?
        var isWriting: Bool = false
    }

    /// The same keys are written again after this time, since the file's time tells their age after a restart.
    private static let renewal: Duration = .seconds(300)
    private static let stopLimit: Duration = .milliseconds(500)

    private let url: String
    private let path: String
    private let write: @Sendable (Data, URL) throws -> Void
    private let clock: HeldClock
    private let logger: Logger
    private let state: LockedBox<State> = LockedBox(State())

    /// `write` replaces a file, and may block.
    init(
        of url: String, at path: String, clock: HeldClock, logger: Logger,
        write: @escaping @Sendable (Data, URL) throws -> Void = { try $0.write(to: $1, options: .atomic) }
    ) {
        self.write = write
        self.clock = clock
        (self.url, self.path, self.logger) = (url, path, logger)
    }

    /// The keys, and when they were written, in seconds since 1970. Blocks. `nil`: there is no usable copy.
    func read() -> (keys: [SigningKey], writtenSeconds: Int64)? {
        var status: stat = stat()
        guard let text = try? SmallFile(path, maximumBytes: 2 * SigningKey.maximumSetBytes).text,
            text.hasPrefix(url + "\n"), stat(path, &status) == 0,
            let keys = try? SigningKey.all(in: String(text.dropFirst(url.count + 1)))
        else { return nil }
        return (keys, max(0, Int64(status.st_mtim.tv_sec)))
    }

    /// The age of a copy that `read` has found. The node does not know its time yet when it reads one.
    func age(since writtenSeconds: Int64) -> Duration { .seconds(max(0, clock.milliseconds / 1_000 - writtenSeconds)) }

    /// Returns at once. One write runs at a time.
    func keep(_ text: String, with keys: [SigningKey]) {
        let now: ContinuousClock.Instant = .now
        let isFirst: Bool = state.update { state in
            if let last = state.last, last.keys == keys, now < last.time + Self.renewal { return false }
            defer { state = State(last: (keys, now), waiting: text, isWriting: true) }
            return !state.isWriting
        }
        if isFirst { Task.detached { [self] in await writeAll() } }
    }

    /// Waits briefly for the last write, before the process ends.
    func finish() async {
        let end: ContinuousClock.Instant = .now + Self.stopLimit
        while state.value.isWriting, .now < end {
            guard (try? await Task.sleep(for: .milliseconds(10))) != nil else { return }
        }
    }

    private func writeAll() async {
        while let text = takeWaiting() {
            do {
                try await Blocking.run { [self] in
                    try write(Data((url + "\n" + text).utf8), URL(filePath: path))
                    // The system has dated the file by the machine's clock.
                    let now: timeval = timeval(tv_sec: Int(clock.milliseconds / 1_000), tv_usec: 0)
                    _ = utimes(path, [now, now])
                }
            } catch {
                logger.log(
                    .warning, "Could not keep a copy of the login service's keys", [.path: path, .reason: "\(error)"])
            }
        }
    }

    private func takeWaiting() -> String? {
        state.update { state in
            state.isWriting = state.waiting != nil
            return state.waiting.take()
        }
    }
}
