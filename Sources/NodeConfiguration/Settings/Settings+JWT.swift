internal import ACSAPIValues
internal import Foundation

extension Settings {
    /// The settings below `node.http.jwt`.
    package struct JWT: Sendable, Equatable {
        /// Where the keys come from that check a signature.
        package enum KeySource: Sendable, Equatable {
            case file(String)
            case url(String)
            /// A file with the secret of HS256.
            case secretFile(String)
        }

        /// Not `nil` in checked settings.
        package var keys: KeySource?
        /// A file with the only CAs that a URL of keys may have; `nil`: those of the system.
        package var caFile: String?
        /// `iss` must be one of these; `nil`: any.
        package var issuers: [String]?
        /// `aud` must name one of these. Without any, a token must have no `aud`.
        package var audiences: [String]?
        /// The claim with the roles of a token; `nil`: tokens have none.
        package var rolesClaim: String?
    }
}

extension SettingsTable {
    static let jwt: [Setting] = [
        Setting(
            "node.http.jwt.jwks_file", .secretsPath, default: "null",
            "A JSON Web Key Set with the public keys of the login service. SIGHUP makes the node read the file again."
        ) { $0.jwt.keys = .file($1) },
        Setting(
            "node.http.jwt.jwks_url", .webAddress, default: "null",
            "The URL of such a set, in place of jwks_file. The node keeps a copy beside its database, and goes on with that "
                + "while the URL does not answer."
        ) { $0.jwt.keys = .url($1) },
        Setting(
            "node.http.jwt.jwks_ca", .secretsPath, default: "null",
            "A file with the root CAs of jwks_url in PEM. null: those of the system and of SSL_CERT_FILE."
        ) { $0.jwt.caFile = $1 },
        Setting(
            "node.http.jwt.secret_file", .secretsPath, default: "null",
            "A file with the JWT secret for HS256, of at least 32 bytes, in place of jwks_file. Line ends at its end do not count."
        ) { $0.jwt.keys = .secretFile($1) },
        Setting.list(
            "node.http.jwt.issuer", upTo: 100, "issuers", .claim, splitsTexts: false,
            "A text, or a list of up to 100. The claim iss of a JWT must be one. null: any.", \.jwt.issuers),
        Setting.list(
            "node.http.jwt.audience", upTo: 100, "audiences", .claim, splitsTexts: false,
            "A text, or a list of up to 100. The claim aud of a JWT must name one. null: a JWT with aud is refused.",
            \.jwt.audiences),
        Setting(
            "node.http.jwt.roles_claim", .claim, default: "null",
            "The claim with the roles of a JWT: a list, the keys of an object, or names between blanks. Dots lead into "
                + "objects: realm_access.roles."
        ) { $0.jwt.rolesClaim = $1 },
    ]
}

extension ValueRule<String> {
    fileprivate static var claim: Self {
        Self(expectation: "a text of 1 to 1024 bytes", isGuard: true) { (1...1_024).contains($0.utf8.count) ? $0 : nil }
    }

    fileprivate static var webAddress: Self {
        Self(expectation: "a URL such as https://login.example/jwks.json", noun: "url", isGuard: true) { text in
            guard let parts = URLComponents(string: text), ["http", "https"].contains(parts.scheme), parts.user == nil,
                parts.host?.isEmpty == false, (1...65_535).contains(parts.port ?? 80)
            else { return nil }
            return parts.path.isEmpty && parts.query == nil ? text + "/" : text
        }
    }
}
