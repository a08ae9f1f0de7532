package import ACSAPIValues
internal import ACSRuntime
package import HTTPTypes

/// The tokens that the server accepts (RFC 6750). The set can change while the server runs.
package final class AccessTokens: Sendable {
    /// Why a request is refused.
    enum Refusal: CaseIterable {
        case missing, unknown, repeated

        func problem(realm: String) -> Problem {
            switch self {
            // RFC 6750 §3.1: the answer to a request without a token has no error code.
            case .missing:
                Problem(status: .unauthorized, detail: "an API token or a JWT is required", headers: challenge(realm))
            case .unknown:
                Problem(
                    status: .unauthorized, detail: "the API token or JWT is not valid",
                    headers: challenge(realm, "invalid_token"))
            case .repeated:
                Problem(
                    status: .badRequest, detail: "there is more than one Authorization header",
                    headers: challenge(realm, "invalid_request"))
            }
        }

        /// The value of `WWW-Authenticate` (RFC 6750 §3).
        private func challenge(_ realm: String, _ error: String? = nil) -> HTTPFields {
            let suffix = error.map { ", error=\"\($0)\"" } ?? ""
            return [.wwwAuthenticate: "Bearer realm=\"\(realm)\"\(suffix)"]
        }
    }

    private let secrets: LockedBox<SecretSet>

    /// Throws when libsodium cannot be initialised.
    package init(_ tokens: [AccessToken]) throws {
        secrets = LockedBox(try SecretSet(tokens.map(\.bytes)))
    }

    /// Replaces the accepted tokens for all later requests. Throws as `init` does, and then keeps the old tokens.
    package func replace(with tokens: [AccessToken]) throws {
        secrets.value = try SecretSet(tokens.map(\.bytes))
    }

    /// Whether no token is accepted.
    package var isEmpty: Bool { secrets.value.isEmpty }

    /// `nil` if the request has an accepted token.
    func refusal(of request: HTTPRequest) -> Refusal? {
        Self.refusal(of: request) { secrets.value.contains(Array($0)) }
    }

    /// The token of a request, if it has the three parts of a JWT.
    static func jwt(in request: HTTPRequest) -> String? {
        request.headerFields[.authorization].flatMap(token).flatMap { token in
            token.count { $0 == UInt8(ascii: ".") } == 2 ? String(Substring(token)) : nil
        }
    }

    static func refusal(of request: HTTPRequest, accepts: (Substring.UTF8View) -> Bool) -> Refusal? {
        let fields = request.headerFields[values: .authorization]
        guard fields.count <= 1 else { return .repeated }
        guard let token = fields.first.flatMap(Self.token) else { return .missing }
        return accepts(token) ? nil : .unknown
    }

    /// The text after the scheme `Bearer`; `nil` for another scheme.
    private static func token(in field: String) -> Substring.UTF8View? {
        let space = UInt8(ascii: " ")
        let scheme = field.utf8.prefix { $0 != space }
        guard scheme.elementsEqual("bearer".utf8, by: { $0 | 0x20 == $1 }) else { return nil }
        return field.utf8.dropFirst(scheme.count).drop { $0 == space }
    }
}

extension HTTPField.Name {
    /// See `API.adminTokenPath`. The path is percent-encoded.
    package static let adminTokenFile: Self = {
        guard let name = Self("Admin-Token-File") else {
            preconditionFailure("Admin-Token-File is no name of a header")
        }
        return name
    }()
}
