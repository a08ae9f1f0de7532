internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Logging

/// The admin token of a node that has none in its settings. It lasts as long as the process.
///
/// Its file is written once the node listens and holds the lock of its database. So a second start by mistake leaves the
/// file of the running node alone.
final class MadeAdminToken: Sendable {
    private struct State {
        var address: HostAndPort?
        var holdsDatabase: Bool = false
    }

    let token: AccessToken
    /// Absolute, and beside the lock of the database.
    let path: String
    private let logger: Logger
    private let state = LockedBox(State())

    /// Blocks, and writes nothing.
    init(database: String, logger: Logger) {
        let digits: String = (0..<64).map { _ in String(UInt8.random(in: 0..<16), radix: 16) }.joined()
        guard let token = AccessToken(digits) else { preconditionFailure("64 hexadecimal digits are no token") }
        self.token = token
        self.logger = logger
        // The store refuses a path that cannot be resolved, and names the cause.
        path = ((try? SystemFiles().resolve(database)) ?? database) + AdminTokenFile.suffix
    }

    /// Blocks. `address` is numeric.
    func noteListening(at address: HostAndPort) { write { $0.address = address } }

    /// Blocks.
    func noteDatabaseHeld() { write { $0.holdsDatabase = true } }

    /// Writes the file again, since it may have been removed, or may have found no room. Blocks.
    func restoreFile() { write { _ in } }

    private func write(after change: (inout State) -> Void) {
        state.update { state in
            change(&state)
            guard state.holdsDatabase, let address = state.address else { return }
            do {
                try AdminTokenFile.write(token, listener: address, to: path)
                logger.log(.info, "The admin token is in a file", [.path: path])
            } catch {
                logger.log(
                    .warning, "No command can find the admin token: remove the cause, and send this process SIGHUP",
                    [.reason: "\(error)"])
            }
        }
    }
}
