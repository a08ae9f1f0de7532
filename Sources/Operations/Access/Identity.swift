/// What a valid JWT proves.
package struct Identity: Sendable {
    /// The claim `sub`.
    package let subject: String?
    /// Those that the token names.
    package let roles: Set<String>
    /// The claim `exp`, in seconds since 1970.
    package let expiry: Double?
    /// Whether the key that has signed the token is still accepted.
    package var isKeyValid: @Sendable () -> Bool = { true }
    /// The texts of a claim: one text, or those of an array. Dots in the name lead into objects.
    package var claim: @Sendable (String) -> [String] = { _ in [] }

    package init(subject: String?, roles: Set<String>, expiry: Double?) {
        (self.subject, self.roles, self.expiry) = (subject, roles, expiry)
    }

    /// Why a JWT proves nothing.
    package enum Fault: Error, Sendable, Equatable {
        /// With the reason, which shows nothing of the token.
        case invalid(String)
        /// The server has no key to check it with.
        case noKeys
    }
}
