internal import ACSCommands
internal import ACSNodeConfiguration
internal import CACSSignatures
internal import Glibc
internal import Transport

/// An X.509 certificate in PEM. A text that is none answers each question with no.
struct Certificate: Equatable {
    let text: String

    /// A private key in PEM.
    static func newKey() throws -> String { try take(acs_new_private_key(), "libcrypto makes no key") }

    /// Whether an authority of `init` has issued it, in this directory or another.
    var isOfInit: Bool { acs_has_own_issuer(text) }

    func isSigned(by authority: Self) -> Bool { acs_is_signed_by(text, authority.text) }

    func belongs(to key: String) -> Bool { acs_is_certificate_of(text, key) }

    func outlasts(years: Int) -> Bool { acs_outlasts(text, Self.moment(in: years)) }

    func names(_ host: String) -> Bool { acs_names_host(text, Self.plain(host)) }

    /// `path` names the key in an error.
    static func ofAuthority(key: String, path: String, years: Int) throws -> Self {
        Self(text: try take(acs_authority_certificate(key, moment(in: years)), refusal(ofKey: path)))
    }

    /// Signs the certificate of a server as this authority. `hosts` are checked names and addresses, at least one.
    func issue(for hosts: [String], key: String, path: String, years: Int, signingKey: String) throws -> Self {
        let names: [String] = hosts.map(Self.plain).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
        let entries: [String] = names.map {
            (PeerAddress(HostAndPort(host: $0, port: 1).description) == nil ? "DNS:" : "IP:") + $0
        }
        let made: UnsafeMutablePointer<CChar>? = acs_host_certificate(
            key, String(names[0].prefix(64)), entries.joined(separator: ","), Self.moment(in: years), text, signingKey)
        return Self(text: try Self.take(made, Self.refusal(ofKey: path)))
    }

    /// As clients compare it.
    private static func plain(_ host: String) -> String { host.dropLast(host.hasSuffix(".") ? 1 : 0).lowercased() }

    private static func moment(in years: Int) -> time_t { CertificateValidity.now + years * 366 * 86_400 }

    private static func refusal(ofKey path: String) -> String {
        "\(path): expected a private key in PEM, without a passphrase"
    }

    private static func take(_ text: UnsafeMutablePointer<CChar>?, _ failure: String) throws -> String {
        guard let text else { throw CommandFailure(failure) }
        defer { free(text) }
        return String(cString: text)
    }
}
