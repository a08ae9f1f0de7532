internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Foundation

/// Checks JSON Web Tokens (RFC 7519). A client sends one token many times, and a signature costs more than a read. So the
/// verifier remembers valid tokens until the keys change.
final class JWTVerifier: Sendable {
    private struct State {
        var keys: [SigningKey] = []
        var valid: [String: Identity] = [:]
        /// The memory of the tokens and claims in `valid`.
        var bytes: Int = 0
    }

    private static let maximumRememberedBytes: Int = 8 << 20
    /// As in OpenID Connect.
    static let maximumSubjectBytes: Int = 255
    /// The clock of the login service may be so many seconds ahead: a node that is cut off cannot tell that it is slow.
    /// `exp` has no leeway.
    private static let leeway: Double = 300

    private let settings: Settings.JWT
    private let clock: HeldClock
    private let state: LockedBox<State> = LockedBox(State())

    init(_ settings: Settings.JWT, clock: HeldClock) {
        self.settings = settings
        self.clock = clock
    }

    var keys: [SigningKey] {
        get { state.update { $0.keys } }
        set { state.update { if $0.keys != newValue { $0 = State(keys: newValue) } } }
    }

    /// See `API.identify`. `refresh` is awaited for a token that names an unknown key.
    func identify(_ token: String, refresh: () async -> Void) async -> Result<Identity, Identity.Fault> {
        if let known = state.update({ $0.valid[token] }) { return .success(known) }
        let parts: [JSONObject] = token.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
            .prefix(2).compactMap(Self.object)
        guard parts.count == 2, let algorithm = parts[0].string("alg"), parts[0]["crit"] == nil else {
            return .failure(.invalid("it is no signed JWT"))
        }
        let id: String? = parts[0].string("kid")
        func isNamed(_ key: SigningKey) -> Bool { id == nil || key.id == nil || key.id == id }
        if !keys.contains(where: isNamed) { await refresh() }
        let keys: [SigningKey] = keys
        guard !keys.isEmpty else { return .failure(.noKeys) }
        let fitting: [SigningKey] = keys.filter {
            isNamed($0) && $0.algorithm == SigningKey.algorithm(named: algorithm)
        }
        guard !fitting.isEmpty else { return .failure(.invalid("no key has its kid and its algorithm")) }
        for key in fitting where key.hasSigned(token) {
            return identity(in: parts[1]).map { found in
                var identity: Identity = found
                identity.isKeyValid = { [weak self] in self?.keys.contains(key) == true }
                remember(identity, of: token, bytes: 2 * token.utf8.count + Claims(parts[1]).overheadBytes, keys)
                return identity
            }
        }
        return .failure(.invalid("its signature is wrong"))
    }

    private func remember(_ identity: Identity, of token: String, bytes: Int, _ keys: [SigningKey]) {
        state.update { state in
            guard state.keys == keys else { return }
            if state.bytes > Self.maximumRememberedBytes { state = State(keys: keys) }
            state.valid[token] = identity
            state.bytes += bytes
        }
    }

    private func identity(in claims: JSONObject) -> Result<Identity, Identity.Fault> {
        func refused(_ reason: String) -> Result<Identity, Identity.Fault> { .failure(.invalid(reason)) }
        if let issuers = settings.issuers, !issuers.contains(where: { claims["iss"] == .string($0) }) {
            return refused("it is of another issuer")
        }
        let audiences: [JSONValue] =
            if case .array(let all)? = claims["aud"] { all } else { claims["aud"].map { [$0] } ?? [] }
        let accepted: [String] = settings.audiences ?? []
        guard accepted.isEmpty ? audiences.isEmpty : accepted.contains(where: { audiences.contains(.string($0)) })
        else {
            return refused("its audience is not node.http.jwt.audience")
        }
        guard ["exp", "nbf"].allSatisfy({ claims[$0] == nil || claims.number($0) != nil }) else {
            return refused("a time in it is no number")
        }
        guard let expiry = claims.number("exp"), expiry.isFinite else {
            return refused("it has no exp, so it would be valid for ever")
        }
        guard claims.number("nbf") ?? 0 <= Double(clock.milliseconds) / 1_000 + Self.leeway else {
            return refused("it is not valid yet")
        }
        let subject: String? = claims.string("sub") ?? claims.integer("sub").map(String.init)
        guard claims["sub"] == nil || (1...Self.maximumSubjectBytes).contains(subject?.utf8.count ?? 0) else {
            return refused("its sub is no text of 1 to \(Self.maximumSubjectBytes) bytes")
        }
        let all: Claims = Claims(claims)
        let roles: [String] = settings.rolesClaim.map { all.names(at: $0) } ?? []
        var identity: Identity = Identity(subject: subject, roles: Set(roles), expiry: expiry)
        identity.claim = { all.texts(at: $0) }
        return .success(identity)
    }

    /// A part of a token, which is base64url without padding.
    private static func object(_ part: Substring.UTF8View) -> JSONObject? {
        guard let bytes = Data(base64URL: part),
            case .object(let object)? = try? JSONValue(parsing: bytes)
        else { return nil }
        return object
    }
}
