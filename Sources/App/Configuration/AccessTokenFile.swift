internal import Operations

/// A file with one token in each line. Blank lines and lines that begin with `#` are ignored.
enum AccessTokenFile {
    static let maximumBytes = 128 << 10
    static let maximumCount = 100

    /// The reason why a text has no usable tokens, for the operator. The description shows no token.
    struct Fault: Error, Equatable, CustomStringConvertible {
        var description: String
    }

    /// Reads the file that the setting or option `key` names. Blocks.
    static func read(_ path: String, key: String) throws(UnusableFile) -> (tokens: [AccessToken], isReadableByAll: Bool)
    {
        let file = try UnusableFile.read(path, key: key, maximumBytes: maximumBytes)
        do {
            return (try parse(file.bytes), file.isReadableByAll)
        } catch {
            throw UnusableFile(key: key, path: path, reason: error.description)
        }
    }

    /// Returns at least one token.
    static func parse(_ bytes: [UInt8]) throws(Fault) -> [AccessToken] {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw Fault(description: "expected UTF-8, found other bytes")
        }
        var tokens: [AccessToken] = []
        // The split is by Unicode scalars, since CR LF is a single character.
        let lines = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false)
        for (index, line) in lines.enumerated() {
            let isBlank = { (scalar: Unicode.Scalar) in scalar == " " || scalar == "\t" || scalar == "\r" }
            var content = line.drop(while: isBlank)
            while let last = content.last, isBlank(last) { content.removeLast() }
            if content.isEmpty || content.first == "#" { continue }
            guard let token = AccessToken(Substring(content)) else {
                let expectation = ValueRule<AccessToken>.accessToken.expectation
                throw Fault(description: "expected \(expectation) in line \(index + 1), which is not shown")
            }
            tokens.append(token)
            guard tokens.count <= maximumCount else {
                throw Fault(description: "expected at most \(maximumCount) tokens, found more")
            }
        }
        guard !tokens.isEmpty else { throw Fault(description: "it holds no token") }
        return tokens
    }
}
