internal import CACSSodium

/// FIPS 180-4, by libsodium.
package enum SHA256 {
    /// The digest, 32 bytes.
    package static func hash(_ bytes: [UInt8]) -> [UInt8] {
        var hash = [UInt8](repeating: 0, count: Int(crypto_hash_sha256_BYTES))
        // According to libsodium's manual, the function cannot fail.
        crypto_hash_sha256(&hash, bytes, UInt64(bytes.count))
        return hash
    }
}
