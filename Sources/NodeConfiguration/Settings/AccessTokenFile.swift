package import ACSAPIValues

/// A file with one token in each `SecretLine`.
package enum AccessTokenFile {
    /// The largest file.
    package static let maximumBytes = 128 << 10
    static let maximumCount = 100

    /// The reason why a text has no usable tokens, for the operator. The description shows no token.
    package struct Fault: Error, Equatable, CustomStringConvertible {
        /// One sentence.
        package var description: String
    }

    /// Returns at least one token, unless the file `mayBeEmpty`.
    package static func parse(_ bytes: [UInt8], mayBeEmpty: Bool = false) throws(Fault) -> [AccessToken] {
        let rule = ValueRule<AccessToken>.accessToken
        var tokens: [AccessToken] = []
        for line in SecretLine.all(in: String(fileContent: bytes)) {
            guard let token = rule.parse(line.text) else { throw Fault(description: line.refusal(by: rule)) }
            tokens.append(token)
            guard tokens.count <= maximumCount else {
                throw Fault(description: "expected at most \(maximumCount) tokens, found more")
            }
        }
        guard mayBeEmpty || !tokens.isEmpty else { throw Fault(description: "it holds no token") }
        return tokens
    }

    /// The first tokens of a file that `parse` refuses, without its faulty lines.
    package static func validTokens(in bytes: [UInt8]) -> [AccessToken] {
        let rule: ValueRule<AccessToken> = .accessToken
        let lines: [SecretLine] = SecretLine.all(in: String(fileContent: bytes))
        return Array(lines.compactMap { rule.parse($0.text) }.prefix(maximumCount))
    }
}
