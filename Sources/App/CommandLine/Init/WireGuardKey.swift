internal import ACSCommands
internal import CACSSodium
internal import Foundation

/// An X25519 key pair, in the base64 of `wg genkey` and `wg pubkey`.
struct WireGuardKey {
    private static let byteCount: Int = 32

    let privateKey: String
    let publicKey: String

    /// A new pair.
    init() throws {
        var bytes: [UInt8] = (0..<Self.byteCount).map { _ in UInt8.random(in: .min ... .max) }
        // Clamped as in RFC 7748 §5. The kernel keeps that form, and would take any other for a new key at each reload.
        bytes[0] &= 248
        bytes[31] = bytes[31] & 127 | 64
        try self.init(privateKey: Data(bytes).base64EncodedString())
    }

    init(privateKey: String) throws {
        let scalar: [UInt8] = Data(base64Encoded: privateKey).map { [UInt8]($0) } ?? []
        var point = [UInt8](repeating: 0, count: Self.byteCount)
        guard scalar.count == Self.byteCount, sodium_init() >= 0, crypto_scalarmult_base(&point, scalar) == 0 else {
            throw CommandFailure("expected a PrivateKey such as 'wg genkey' prints")
        }
        self.privateKey = privateKey
        publicKey = Data(point).base64EncodedString()
    }
}
