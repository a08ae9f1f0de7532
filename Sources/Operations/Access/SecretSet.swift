internal import CACSSodium

/// A set of secrets, of which a client shows one. The set holds only digests, and the time of a comparison reveals
/// nothing about a secret.
///
/// A digest is keyed BLAKE2b (`crypto_generichash`). Each set makes a random key of its own, so an attacker cannot
/// compute the digest of a guess.
struct SecretSet: Sendable {
    struct NoSodium: Error, CustomStringConvertible {
        var description: String { "libsodium cannot be initialised" }
    }

    private static let digestBytes = 32

    private let key: [UInt8]
    /// All digests, one after the other.
    private let digests: [UInt8]
    private let count: Int

    init(_ secrets: [[UInt8]]) throws(NoSodium) {
        guard sodium_init() >= 0 else { throw NoSodium() }
        var key = [UInt8](repeating: 0, count: Self.digestBytes)
        randombytes_buf(&key, key.count)
        self.key = key
        count = secrets.count
        digests = secrets.flatMap { Self.digest($0, key: key) }
    }

    var isEmpty: Bool { digests.isEmpty }

    /// Compares `candidate` with every secret. Each comparison takes constant time.
    func contains(_ candidate: [UInt8]) -> Bool {
        let digest = Self.digest(candidate, key: key)
        return digests.withUnsafeBytes { digests in
            var found: CInt = 0
            for index in 0..<count {
                let other = digests.baseAddress?.advanced(by: index * Self.digestBytes)
                // `sodium_memcmp` returns 0 for equal bytes, otherwise -1.
                found |= sodium_memcmp(digest, other, Self.digestBytes) + 1
            }
            return found != 0
        }
    }

    private static func digest(_ bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: digestBytes)
        let code = crypto_generichash(&digest, digest.count, bytes, UInt64(bytes.count), key, key.count)
        // The function fails only for wrong lengths of digest and key, which are constants here.
        precondition(code == 0, "crypto_generichash failed with \(code)")
        return digest
    }
}

extension SecretSet: CustomStringConvertible, CustomReflectable {
    /// Shows no secret.
    var description: String { "SecretSet(\(count) redacted)" }
    /// Shows no secret.
    var customMirror: Mirror { Mirror(self, children: []) }
}
