package import ACSAPIValues
package import ACSNodeConfiguration
internal import ACSRuntime

/// Makes the tokens that a `JWTVerifier` with the same settings accepts.
package struct JWTIssuer: Sendable {
    /// The lengths of a valid `sub`.
    package static let subjectBytes: ClosedRange<Int> = 1...JWTVerifier.maximumSubjectBytes

    private let settings: Settings.JWT
    private let key: SigningKey

    /// `nil` if the settings have no secret. Blocks. Throws `UnusableFile`.
    package init?(_ settings: Settings.JWT?, locator: FileLocator) throws {
        guard let settings, case .secretFile(let given)? = settings.keys else { return nil }
        let name: String = "node.http.jwt.secret_file"
        let path: String = try locator.locate(given, key: name)
        let file: SmallFile = try CredentialFiles().read(path, key: name, maximumBytes: SigningKey.maximumSetBytes)
        self.settings = settings
        do throws(SigningKey.Fault) {
            key = try SigningKey(secret: file.bytes)
        } catch { throw UnusableFile(key: name, path: path, reason: error.description) }
    }

    /// `further` must have none of the claims `sub`, `iss`, `aud`, `iat` and `exp`.
    package func token(subject: String, further: JSONObject, lifetime: Duration) -> String {
        let now: Int64 = WallClock.milliseconds() / 1_000
        let audiences: [JSONValue] = (settings.audiences ?? []).map { .string($0) }
        var claims: JSONObject = further
        claims.append("sub", .string(subject))
        claims.append("iss", ifAny: settings.issuers?.first)
        if let first = audiences.first { claims.append("aud", audiences.count == 1 ? first : .array(audiences)) }
        claims.append("iat", .integer(now))
        claims.append("exp", .integer(now + lifetime.components.seconds))
        return key.sign(claims)
    }
}
