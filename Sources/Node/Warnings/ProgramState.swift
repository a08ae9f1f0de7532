/// What only the program around a node knows of its troubles.
package struct ProgramState: Sendable {
    // The thresholds of the alerts `CertificateExpiring` and `LoginKeysStale`.
    private static let certificateNoticeMilliseconds: Int64 = 7 * 86_400_000
    private static let maxLoginKeysAge: Duration = .seconds(3_600)
    private static let maxTimeWithoutLoginKeys: Duration = .seconds(60)

    let reloadFaults: [String]
    let rolesWithTokens: Set<String>
    private let certificateEnd: Int?
    private let loginKeys: (count: Int, age: Duration)?

    /// - Parameters:
    ///   - reloadFaults: why the last reload has failed; empty if it has not.
    ///   - certificateEnd: in seconds since 1970; `nil` without TLS.
    ///   - loginKeys: the JWT public keys from `jwks_url`. Without any, `age` is the time since the start.
    package init(
        reloadFaults: [String], rolesWithTokens: Set<String>, certificateEnd: Int?,
        loginKeys: (count: Int, age: Duration)?
    ) {
        self.reloadFaults = reloadFaults
        self.rolesWithTokens = rolesWithTokens
        self.certificateEnd = certificateEnd
        self.loginKeys = loginKeys
    }

    /// `now`: milliseconds since 1970.
    func certificateWarning(at now: Int64) -> Warning? {
        guard let certificateEnd else { return nil }
        let end: Int64 = Int64(certificateEnd) * 1_000
        guard end - now < Self.certificateNoticeMilliseconds else { return nil }
        let verb: String = end < now ? "has ended" : "ends"
        return Warning(.certificate, "This node's TLS certificate \(verb) at \(end.dateText): replace it, and reload")
    }

    var loginKeysWarning: Warning? {
        guard let (count, age) = loginKeys, age > (count == 0 ? Self.maxTimeWithoutLoginKeys : Self.maxLoginKeysAge)
        else { return nil }
        let time: String = age.components.seconds.ageText
        return Warning(.loginKeys, "This node has not fetched the JWT public keys for \(time): the log has the cause")
    }
}
