internal import CACSSodium
package import Keys
package import Transport

/// Seals packets with XChaCha20-Poly1305 in memberlist's encryption format, as version 2.
///
///     02, nonce 24 bytes (`PacketNonce`), ciphertext as long as the content, tag 16 bytes
///
/// The tag also authenticates the version byte and the cluster's name. The first bit of a nonce is 0. In a clear ack
/// (02 and a msgpack map) the second byte is 0x80 or more, so that a node without a key can always distinguish the two.
/// `open` accepts any nonce.
package struct PacketSeal: Sendable {
    /// The first byte of a sealed packet: memberlist's encryption version 2.
    package static let version: UInt8 = 2
    /// The bytes that sealing adds: version, nonce and tag.
    package static let overheadBytes = 1 + PacketNonce.byteCount + tagBytes

    private static let tagBytes = 16

    private let key: Subkey
    /// Data that is authenticated but not sent.
    private let context: [UInt8]

    /// Derives the packet subkey for `cluster`.
    package init(_ clusterKey: ClusterKey, of cluster: ClusterName) {
        key = clusterKey.subkey(for: .packets, of: cluster)
        context = [Self.version] + cluster.bytes
    }

    /// Seals `content`. `nonce` must never repeat under one key.
    package func seal(_ content: [UInt8], nonce: PacketNonce) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: content.count + Self.overheadBytes) { buffer, count in
            count = content.count + Self.overheadBytes
            buffer[0] = Self.version
            guard let base = buffer.baseAddress else { return }
            nonce.write(to: base + 1)
            let code = key.withBytes { key in
                crypto_aead_xchacha20poly1305_ietf_encrypt(
                    base + 1 + PacketNonce.byteCount, nil, content, UInt64(content.count), context,
                    UInt64(context.count), nil, base + 1, key)
            }
            precondition(code == 0, "sealing \(content.count) bytes failed with \(code)")
        }
    }

    /// The content of a sealed packet. `nil` when the packet was sealed with another key or changed on the way.
    package func open(_ packet: ArraySlice<UInt8>) -> [UInt8]? {
        let contentBytes = packet.count - Self.overheadBytes
        guard contentBytes >= 0, packet.first == Self.version else { return nil }
        var isGenuine = false
        let content = packet.withUnsafeBufferPointer { source -> [UInt8] in
            guard let base = source.baseAddress else { return [] }
            return [UInt8](unsafeUninitializedCapacity: contentBytes) { buffer, count in
                let code = key.withBytes { key in
                    crypto_aead_xchacha20poly1305_ietf_decrypt(
                        buffer.baseAddress, nil, nil, base + 1 + PacketNonce.byteCount,
                        UInt64(contentBytes + Self.tagBytes), context, UInt64(context.count), base + 1, key)
                }
                isGenuine = code == 0
                count = isGenuine ? contentBytes : 0
            }
        }
        return isGenuine ? content : nil
    }
}
