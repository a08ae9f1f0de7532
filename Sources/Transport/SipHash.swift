internal import CACSSodium

/// SipHash-2-4 with 128 bits of output (Aumasson and Bernstein 2012): a fast keyed hash. Without the key its values
/// cannot be predicted, nor colliding inputs chosen. Not for secrets.
///
/// libsodium has one implementation of it for all processors, which needs no `sodium_init`.
package struct SipHash: Hashable, Sendable {
    private let key0: UInt64
    private let key1: UInt64

    /// The two halves of the key, named as in the paper.
    package init(key0: UInt64, key1: UInt64) {
        self.key0 = key0
        self.key1 = key1
    }

    /// The hash; its first eight bytes are the lower half.
    package func hash(_ bytes: UnsafeRawBufferPointer) -> UInt128 {
        var hash: UInt128 = 0
        withUnsafePointer(to: (key0.littleEndian, key1.littleEndian)) { pair in
            let key: UnsafePointer<UInt8> = UnsafeRawPointer(pair).assumingMemoryBound(to: UInt8.self)
            // An empty buffer may have no address, and the library wants one.
            let input: UnsafePointer<UInt8> = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) ?? key
            withUnsafeMutablePointer(to: &hash) { result in
                let output = UnsafeMutableRawPointer(result).assumingMemoryBound(to: UInt8.self)
                _ = crypto_shorthash_siphashx24(output, input, UInt64(bytes.count), key)
            }
        }
        return UInt128(littleEndian: hash)
    }

    /// The hash of an array.
    package func hash(_ bytes: [UInt8]) -> UInt128 { bytes.withUnsafeBytes { hash($0) } }
}
