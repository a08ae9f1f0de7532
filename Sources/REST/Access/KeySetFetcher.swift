internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging
internal import ServiceLifecycle

/// Gives a verifier the keys at `node.http.jwt.jwks_url`, and keeps a copy of them on the disk.
final class KeySetFetcher: Service {
    private struct State {
        var isFetching: Bool = false
        /// When the last fetch that has ended began.
        var lastBegan: ContinuousClock.Instant?
        /// Why that fetch has failed.
        var failure: String?
        /// Why the last good fetch has skipped a key.
        var skipped: String?
        /// The operator has asked for a fetch, and none has begun since.
        var isRequested: Bool = false
        /// See `age`.
        var lastSuccess: ContinuousClock.Instant = .now
        /// When the copy was written, while its keys are in use.
        var copiedSeconds: Int64?
    }

    private static let interval: Duration = .seconds(600)
    private static let intervalAfterFailure: Duration = .seconds(10)
    /// Tokens with unknown keys cause no more fetches than this.
    private static let leastInterval: Duration = .seconds(1)
    private static let waitLimit: Duration = .seconds(3)

    private let url: String
    private let file: KeySetCopy
    private let download: HTTPTokens.Download
    private let verifier: JWTVerifier
    private let logger: Logger
    private let state: LockedBox<State> = LockedBox(State())

    /// Reads the copy. Blocks.
    init(
        url: String, file: KeySetCopy, download: @escaping HTTPTokens.Download, for verifier: JWTVerifier,
        logger: Logger
    ) {
        self.download = download
        (self.url, self.file, self.verifier, self.logger) = (url, file, verifier, logger)
        guard let kept = file.read() else { return }
        verifier.keys = kept.keys
        state.update { $0.copiedSeconds = kept.writtenSeconds }
    }

    var keyCount: Int { verifier.keys.count }
    /// The time since the keys in use were last fetched; without keys, since the start.
    var age: Duration {
        let state: State = state.value
        return state.copiedSeconds.map { file.age(since: $0) } ?? state.lastSuccess.duration(to: .now)
    }

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            repeat {
                begin(after: state.value.failure == nil ? Self.interval : Self.intervalAfterFailure)
            } while await SecondTick.next()
        }
        await file.finish()
    }

    /// Begins a fetch, or lets one follow the present one, whose answer may be older than this call. Its outcome is logged.
    func request() {
        state.update { $0.isRequested = true }
        begin(after: Self.interval)
    }

    /// Waits for a fetch that begins after this call, but no longer than `waitLimit`.
    func refresh() async {
        let start: ContinuousClock.Instant = .now
        while state.value.lastBegan.map({ $0 < start }) != false, .now < start + Self.waitLimit {
            begin(after: Self.leastInterval)
            guard (try? await Task.sleep(for: .milliseconds(20))) != nil else { return }
        }
    }

    /// The task is no child, since nothing can cancel the look-up of a name.
    private func begin(after pause: Duration) {
        let now: ContinuousClock.Instant = .now
        let before: State? = state.update { (state: inout State) -> State? in
            let isDue: Bool = state.lastBegan.map { $0 + pause <= now } ?? true
            guard !state.isFetching, isDue || state.isRequested else { return nil }
            defer { (state.isFetching, state.isRequested) = (true, false) }
            return state
        }
        guard let before else { return }
        Task.detached { [self] in
            let failure: String? = await fetch(after: before)
            state.update { ($0.isFetching, $0.lastBegan, $0.failure) = (false, now, failure) }
        }
    }

    /// Returns the reason of a failure. Logs only what differs from the fetch before, unless this one was requested.
    private func fetch(after before: State) async -> String? {
        do {
            let text: String = try await download(url, SigningKey.maximumSetBytes)
            var skipped: String?
            let keys: [SigningKey] = try SigningKey.all(in: text) { skipped = $0.description }
            let isNews: Bool = keys != verifier.keys || before.failure != nil || before.isRequested
            file.keep(text, with: keys)
            state.update { ($0.lastSuccess, $0.copiedSeconds, $0.skipped) = (.now, nil, skipped) }
            verifier.keys = keys
            if let skipped, isNews || skipped != before.skipped {
                logger.log(.warning, "Skipped an unusable key of the login service", [.reason: skipped])
            }
            if isNews { logger.log(.info, "Fetched the keys of the login service", [.count: keys.count]) }
            return nil
        } catch {
            let reason: String = "\(error)"
            if reason != before.failure || before.isRequested {
                let effect: String = keyCount == 0 ? "every JWT gets 503" : "the keys fetched before stay in use"
                logger.log(
                    .warning, "Could not fetch node.http.jwt.jwks_url: \(effect)", [.reason: reason, .count: keyCount])
            }
            return reason
        }
    }
}
