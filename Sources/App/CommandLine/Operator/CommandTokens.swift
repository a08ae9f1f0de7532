internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import NIOCore

/// The tokens of one run of a command, and the choice among them for each connection.
final class CommandTokens: Sendable {
    /// The given token would reach another machine without TLS, and nobody has asked yet whether it counts there.
    struct WouldTravelInClear: Error {}

    /// That of `--token-file`.
    let given: String?
    private let host: HostNode?
    private let madeFile = LockedBox<AdminTokenFile?>(nil)
    private let mayTravel: LockedBox<Bool>

    init(_ options: NodeOptions) throws {
        given = try options.tokenFile.flatMap(Self.token)
        host = options.host
        mayTravel = LockedBox(options.url.hasPrefix("https"))
    }

    /// The first token of a file of tokens, or a JWT, which may be longer than those.
    private static func token(in path: String) throws -> String? {
        let file: SmallFile = try UnusableFile.read(
            path, key: "--token-file", maximumBytes: AccessTokenFile.maximumBytes)
        let words: [Substring] = file.text.split(whereSeparator: \.isWhitespace)
        if words.count == 1, words[0].hasPrefix("eyJ"), words[0].utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) {
            return String(words[0])
        }
        do {
            return try AccessTokenFile.parse(file.bytes).first.map { String(decoding: $0.bytes, as: UTF8.self) }
        } catch {
            throw UnusableFile(key: "--token-file", path: path, reason: error.description)
        }
    }

    /// The token to send. Throws if the connection must not have it.
    func token(for operation: Operation, over channel: any Channel) throws -> String? {
        // This call also checks the listener, so a given token needs it too.
        let configured: String? = try host?.token(for: operation, over: channel)
        guard !operation.isOpen else { return nil }
        if operation.takesAdminToken, let file = madeFile.value { return try file.token(over: channel) }
        guard let given else {
            return configured
                ?? (channel.staysOnThisMachine ? Container.token(takingAdmin: operation.takesAdminToken) : nil)
        }
        guard channel.staysOnThisMachine || mayTravel.value else { throw WouldTravelInClear() }
        return given
    }

    /// From now on, the operations that take an admin token get that of this file.
    func useAdminToken(in path: String) throws { madeFile.value = try AdminTokenFile(at: path) }

    /// Call this when the node has not refused tokens without TLS.
    func allowClear() { mayTravel.value = true }
}

extension Operation {
    /// Whether an admin token opens the operation. The command `records` describes its operations only by their paths.
    var takesAdminToken: Bool { isAdmin || admitsAdmin || path.hasPrefix("/api/") }
}
