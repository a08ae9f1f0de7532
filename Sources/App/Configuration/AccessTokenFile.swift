internal import Operations
internal import Runtime

/// A file with one token in each `SecretLine`.
enum AccessTokenFile {
    static let maximumBytes = 128 << 10
    static let maximumCount = 100

    /// The reason why a text has no usable tokens, for the operator. The description shows no token.
    struct Fault: Error, Equatable, CustomStringConvertible {
        var description: String
    }

    /// Reads the file that the setting or option `key` names. Blocks.
    static func read(
        _ path: String, key: String, from files: CredentialFiles = CredentialFiles()
    ) throws(UnusableFile) -> (tokens: [AccessToken], isReadableByAll: Bool) {
        let file = try files.read(path, key: key, maximumBytes: maximumBytes)
        do {
            return (try parse(file.bytes), file.isReadableByAll)
        } catch {
            throw UnusableFile(key: key, path: path, reason: error.description)
        }
    }

    /// Returns at least one token.
    static func parse(_ bytes: [UInt8]) throws(Fault) -> [AccessToken] {
        let rule = ValueRule<AccessToken>.accessToken
        var tokens: [AccessToken] = []
        for line in SecretLine.all(in: TextDecoder.decode(bytes)) {
            guard let token = rule.parse(line.text) else { throw Fault(description: line.refusal(by: rule)) }
            tokens.append(token)
            guard tokens.count <= maximumCount else {
                throw Fault(description: "expected at most \(maximumCount) tokens, found more")
            }
        }
        guard !tokens.isEmpty else { throw Fault(description: "it holds no token") }
        return tokens
    }
}
