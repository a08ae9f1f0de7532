internal import ACSNodeConfiguration
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Foundation
internal import Logging
internal import ServiceLifecycle

/// Gives a verifier the keys at `node.http.jwt.jwks_url`, and keeps a copy of them on the disk.
final class KeySetFetcher: Service {
    private struct State {
        var isFetching: Bool = false
        /// When the last fetch that has ended began.
        var lastBegan: ContinuousClock.Instant?
        var hasFailed: Bool = false
    }

    private static let interval: Duration = .seconds(600)
    private static let intervalAfterFailure: Duration = .seconds(10)
    /// Tokens with unknown keys cause no more fetches than this.
    private static let leastInterval: Duration = .seconds(1)
    private static let waitLimit: Duration = .seconds(3)

    private let url: String
    /// The copy has the URL in its first line, so it does not outlive a change of the login service.
    private let copyPath: String
    private let download: HTTPTokens.Download
    private let verifier: JWTVerifier
    private let logger: Logger
    private let state: LockedBox<State> = LockedBox(State())

    /// Reads the copy. Blocks.
    init(
        url: String, copyPath: String, download: @escaping HTTPTokens.Download, for verifier: JWTVerifier,
        logger: Logger
    ) {
        self.download = download
        (self.url, self.copyPath, self.verifier, self.logger) = (url, copyPath, verifier, logger)
        guard let copy = try? SmallFile(copyPath, maximumBytes: 2 * SigningKey.maximumSetBytes).text,
            copy.hasPrefix(url + "\n")
        else { return }
        verifier.keys = (try? SigningKey.all(in: String(copy.dropFirst(url.count + 1)))) ?? []
    }

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            repeat {
                begin(after: state.value.hasFailed ? Self.intervalAfterFailure : Self.interval)
            } while await SecondTick.next()
        }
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
    func begin(after pause: Duration = leastInterval) {
        let now: ContinuousClock.Instant = .now
        let isDue: Bool = state.update { state in
            guard !state.isFetching, state.lastBegan.map({ $0 + pause <= now }) != false else { return false }
            state.isFetching = true
            return true
        }
        guard isDue else { return }
        Task.detached { [self] in
            var hasFailed: Bool = false
            do { try await keep(await download(url, SigningKey.maximumSetBytes)) } catch {
                hasFailed = true
                if !state.value.hasFailed {
                    logger.log(
                        .warning, "Could not fetch node.http.jwt.jwks_url: the keys fetched before stay in use",
                        [.reason: "\(error)", .count: verifier.keys.count])
                }
            }
            state.value = State(lastBegan: now, hasFailed: hasFailed)
        }
    }

    private func keep(_ text: String) async throws {
        let keys: [SigningKey] = try SigningKey.all(in: text)
        guard keys != verifier.keys else { return }
        verifier.keys = keys
        logger.log(.info, "Fetched the keys of the login service", [.count: keys.count])
        do {
            try await Blocking.run { [url, copyPath] in
                try Data((url + "\n" + text).utf8).write(to: URL(filePath: copyPath), options: .atomic)
            }
        } catch {
            logger.log(
                .warning, "Could not keep a copy of the login service's keys", [.path: copyPath, .reason: "\(error)"])
        }
    }
}
