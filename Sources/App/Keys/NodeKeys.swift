internal import Keys
internal import Logging
internal import Runtime
internal import Transport
internal import TransportKit

/// The keys of a running node. It answers requests, saves each change, and then hands the ring to the transport.
final class NodeKeys: Sendable {
    private struct State: Sendable {
        var holder: KeyHolder
        var file: KeyringFile
        /// The last unknown key that a member seals with.
        var lacked: KeyName?
        var warnings = RateWindow(every: .seconds(60))
        let clock = EngineClock()
    }

    private struct Place: Sendable {
        let nodeName: String
        let path: String
        let configured: Keyring
    }

    /// The most warnings about lacking keys in a minute. In clear, strangers can cause them.
    private static let maxWarnings = 4

    let shared: SharedKeyring
    /// Gets an element after each change, for one consumer.
    let changes = BatchQueue<Void>(maxCount: 1)
    /// Changed only during a turn.
    private let state: LockedBox<State>
    private let turns = AsyncSemaphore(1, maximumWaiting: 256)
    private let place: Place
    private let logger: Logger

    /// Reads the keyring file, if there is one. Creates nothing.
    init(_ settings: Settings, _ cluster: Settings.Cluster, logger: Logger) throws(UnusableFile) {
        let (path, configured) = (cluster.keyringFile ?? settings.database.path + ".keyring", cluster.keyring)
        let saved = try KeyringFile.read(path, configured: configured)
        let file = saved ?? KeyringFile(configured: configured)
        guard file.ring.entries.count == 1 || cluster.transport.followsKeyring else {
            throw UnusableFile(
                key: KeyringFile.setting, path: path, reason: "it has several keys, and this transport has no keyring")
        }
        let holder = KeyHolder(
            file.ring, ticket: .random(in: .min ... .max), isFixed: !cluster.transport.followsKeyring)
        shared = SharedKeyring(file.ring)
        state = LockedBox(State(holder: holder, file: file))
        place = Place(nodeName: settings.nodeName, path: path, configured: configured)
        self.logger = logger
        if file.ring != configured {
            logger.log(
                .warning,
                "The keyring file overrides the keys of the configuration, and all its keys open: update the configuration, or remove the file",
                [.path: path, .keys: file.ring.names.text])
        }
        if saved != nil, SmallFile.isReadableByAll(path) {
            logger.log(.warning, "Every user of this machine can read the keyring file: chmod 600", [.path: path])
        }
    }

    /// A key that another member seals with, and that this node does not have.
    var lacked: KeyName? { state.value.lacked }

    /// Whether the ring once had this key, and has it no longer.
    func hasRemoved(_ name: KeyName) -> Bool {
        let file = state.value.file
        return file.knows(name) && !file.ring.names.contains(name)
    }

    /// Answers the first message of an exchange that a peer has opened. Returns `false` unless it is about keys.
    func serve(_ message: [UInt8], over exchange: any Exchange) async -> Bool {
        guard case .question(let request, let receiver, let sealing)? = KeyMessage(message) else { return false }
        guard receiver == place.nodeName else { return true }
        try? await turns.run { note(sealing, of: exchange.peer) }
        if let answer = await answer(request) { try? await exchange.send(KeyMessage.answer(answer).encoded) }
        return true
    }

    /// Carries out a request. `nil` if too many requests wait.
    func answer(_ request: KeyRequest) async -> KeyAnswer? { try? await turns.run { await take(request) } }

    private func take(_ request: KeyRequest) async -> KeyAnswer {
        var next = state.value
        let answer = next.holder.take(request)
        let ring = next.holder.ring
        if ring != next.file.ring {
            next.file = next.file.replacing(ring, configured: place.configured)
            do {
                try await Blocking.run { [file = next.file, place] in try file.write(to: place.path) }
            } catch {
                logger.log(.error, "Could not write the keyring file: the keys stay as they are", [.reason: "\(error)"])
                return state.value.holder.answer(objecting: .cannotSave)
            }
            shared.replace(with: ring)
            changes.append([()])
            next.lacked = nil
            logger.log(.info, "The keys have changed; the first one seals", [.keys: ring.names.text])
        }
        state.value = next
        return answer
    }

    private func note(_ sealing: KeyName, of peer: PeerAddress) {
        var next = state.value
        let names = next.holder.ring.names
        // A member that seals with a removed key is behind. The operator must not bring that key back.
        guard !next.file.knows(sealing), next.lacked != sealing else { return }
        next.lacked = sealing
        if next.warnings.take(of: Self.maxWarnings, at: next.clock.now) {
            logger.log(
                .error, "This node lacks the key that a member seals with: repeat 'keys add' and 'keys use'",
                [.lackedKey: sealing, .keys: names.text, .peerAddress: peer])
        }
        state.value = next
    }
}
