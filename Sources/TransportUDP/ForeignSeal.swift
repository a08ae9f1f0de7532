internal import CACSSodium
internal import Keys
import Transport

/// memberlist's encryption: AES-256-GCM with the cluster key itself. Opens each envelope once.
///
///     version u8, random nonce 12 bytes, ciphertext, tag 16 bytes
///
/// Version 0 pads the content to 16 bytes (PKCS #7) and is only read. Version 1 has no padding. The tag also covers the
/// header of a stream's envelope and then the name in the cluster's label, but not the version.
struct ForeignSeal: Sendable {
    enum Failure: Error {
        /// No key opens the envelope, or it was changed.
        case otherKey
        case replayed
    }

    static let version: UInt8 = 1
    static let overheadBytes = 1 + nonceBytes + tagBytes
    static let blockBytes = 16
    /// The number of latest envelopes that are recognised for certain.
    static let rememberedCount = 49_152
    /// Whether libsodium has AES on this processor. Version 1.0.18 needs x86 with AES-NI.
    static let isAvailable = sodium_init() >= 0 && crypto_aead_aes256gcm_is_available() == 1

    private static let nonceBytes = 12
    private static let tagBytes = 16

    private let labelName: [UInt8]
    private let hasAES: Bool
    private var keys: [ClusterKey] = []
    /// Half of the tag of each opened envelope.
    private var seen = RecentTable<UInt64, Void>(capacity: rememberedCount)

    /// Tests set `hasAES` to `false`.
    init(_ cluster: ClusterName, keyring: Keyring, hasAES: Bool = isAvailable) {
        labelName = cluster == .standard ? [] : cluster.bytes
        self.hasAES = hasAES
        setKeyring(keyring)
    }

    /// Whether this node has both a key and AES.
    var isUsable: Bool { !keys.isEmpty }

    /// Replaces the keys. Opened envelopes stay known.
    mutating func setKeyring(_ ring: Keyring) { keys = hasAES ? ring.keys : [] }

    /// Seals with the first key; `nil` unless `isUsable`. `noncePrefix` replaces the first random bytes.
    func seal(_ content: [UInt8], header: [UInt8] = [], noncePrefix: [UInt8] = []) -> [UInt8]? {
        guard let key = keys.first else { return nil }
        let nonce = noncePrefix + SecretStream.random(Self.nonceBytes - noncePrefix.count)
        let context = header + labelName
        var sealed = [UInt8](repeating: 0, count: content.count + Self.tagBytes)
        let code = key.withBytes { key in
            crypto_aead_aes256gcm_encrypt(
                &sealed, nil, content, UInt64(content.count), context, UInt64(context.count), nil, nonce, key)
        }
        precondition(code == 0, "sealing \(content.count) bytes failed with \(code)")
        return [Self.version] + nonce + sealed
    }

    /// Tries each key on `envelope`.
    mutating func open(_ envelope: ArraySlice<UInt8>, header: [UInt8] = []) -> Result<[UInt8], Failure> {
        guard isUsable, envelope.count >= Self.overheadBytes, let version = envelope.first, version <= Self.version,
            let plain = decrypt(envelope, context: header + labelName),
            let content = version == 0 ? Self.withoutPadding(plain) : plain
        else { return .failure(.otherKey) }
        let id = envelope.suffix(8).withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }
        guard seen[id] == nil else { return .failure(.replayed) }
        seen[id] = ()
        return .success(content)
    }

    private func decrypt(_ envelope: ArraySlice<UInt8>, context: [UInt8]) -> [UInt8]? {
        let nonce = Array(envelope.dropFirst().prefix(Self.nonceBytes))
        let sealed = Array(envelope.dropFirst(1 + Self.nonceBytes))
        var plain = [UInt8](repeating: 0, count: sealed.count - Self.tagBytes)
        for key in keys {
            let code = key.withBytes { key in
                crypto_aead_aes256gcm_decrypt(
                    &plain, nil, nil, sealed, UInt64(sealed.count), context, UInt64(context.count), nonce, key)
            }
            if code == 0 { return plain }
        }
        return nil
    }

    private static func withoutPadding(_ padded: [UInt8]) -> [UInt8]? {
        guard padded.count.isMultiple(of: blockBytes), let last = padded.last, (1...blockBytes).contains(Int(last)),
            padded.suffix(Int(last)).allSatisfy({ $0 == last })
        else { return nil }
        return padded.dropLast(Int(last))
    }
}
