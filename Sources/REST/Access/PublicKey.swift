internal import CACSSignatures

/// A key of RSA, ECDSA or Ed25519 in libcrypto.
///
/// `@unchecked Sendable`: libcrypto lets several threads use a key that none of them changes.
final class PublicKey: @unchecked Sendable, Equatable {
    enum Material: Equatable {
        case rsa(modulus: [UInt8], exponent: [UInt8])
        case ecdsa(curve: String, x: [UInt8], y: [UInt8])
        case ed25519([UInt8])
    }

    private let material: Material
    private let handle: OpaquePointer

    /// `nil` if libcrypto refuses the key, as it does a point that is not on its curve.
    init?(_ material: Material) {
        let uncompressed: [UInt8] = [0x04]
        let handle: OpaquePointer? =
            switch material {
            case .rsa(let modulus, let exponent): acs_rsa_key(modulus, modulus.count, exponent, exponent.count)
            case .ecdsa(let curve, let x, let y): acs_ecdsa_key(curve, uncompressed + x + y, 1 + x.count + y.count)
            case .ed25519(let point): acs_ed25519_key(point, point.count)
            }
        guard let handle else { return nil }
        self.material = material
        self.handle = handle
    }

    deinit { acs_free_key(handle) }

    static func == (left: PublicKey, right: PublicKey) -> Bool { left.material == right.material }

    /// `algorithm` is a name of RFC 7518 §3.1 or `EdDSA`, and must be one for this kind of key.
    func hasSigned(_ message: [UInt8], with signature: [UInt8], algorithm: String) -> Bool {
        let digest: String? = algorithm == "EdDSA" ? nil : "SHA" + algorithm.suffix(3)
        let isPSS: Bool = algorithm.hasPrefix("PS")
        return withExtendedLifetime(self) {
            acs_has_signed(handle, digest, isPSS, message, message.count, signature, signature.count)
        }
    }
}
