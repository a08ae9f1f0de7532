internal import CACSLibZMQ
internal import CACSSodium
import Keys
import Transport

/// Two CURVE key pairs, one for sockets that bind and one for sockets that connect. Both follow from the cluster key: a
/// node that holds it is let in, and expects the same of its peers. Each connection has ephemeral keys besides
/// (CurveZMQ, RFC 26), so that a recording cannot be read later with the cluster key.
final class CurveKeys {
    /// The ZAP domain, which libzmq names when it asks whether a client may connect.
    let domain: String

    private struct Pair {
        var publicKey = [UInt8](repeating: 0, count: 32)
        var secretKey = [UInt8](repeating: 0, count: 32)

        init(seed: Subkey) {
            // Keys of crypto_box are X25519 keys, as CURVE needs them. The derivation cannot fail.
            _ = seed.withBytes { crypto_box_seed_keypair(&publicKey, &secretKey, $0) }
        }

        mutating func wipe() { sodium_memzero(&secretKey, secretKey.count) }
    }

    private var server: Pair
    private var client: Pair

    /// Keys of links, the same in every cluster with this key. A failed CURVE handshake gives no reason, whereas hello
    /// and welcome tell the names of the clusters before anything else passes.
    init(linksWith key: ClusterKey) {
        domain = "links"
        server = Pair(seed: key.subkey(for: .curveServer))
        client = Pair(seed: key.subkey(for: .curveClient))
    }

    /// Keys of broadcasts, which only nodes of `cluster` can read.
    init(broadcastsWith key: ClusterKey, of cluster: ClusterName) {
        domain = "broadcasts"
        server = Pair(seed: key.subkey(for: .curveServer, of: cluster))
        client = Pair(seed: key.subkey(for: .curveClient, of: cluster))
    }

    deinit {
        server.wipe()
        client.wipe()
    }

    /// For sockets that bind.
    func secureServer(_ socket: ZMQSocket) throws(TransportError) {
        try socket.set(ZMQ_CURVE_SERVER, 1)
        try socket.set(ZMQ_CURVE_SECRETKEY, server.secretKey)
        // libzmq asks ZAP only where a domain is set.
        try socket.set(ZMQ_ZAP_DOMAIN, Array(domain.utf8))
    }

    /// For sockets that connect.
    func secureClient(_ socket: ZMQSocket) throws(TransportError) {
        try socket.set(ZMQ_CURVE_SERVERKEY, server.publicKey)
        try socket.set(ZMQ_CURVE_PUBLICKEY, client.publicKey)
        try socket.set(ZMQ_CURVE_SECRETKEY, client.secretKey)
    }

    /// Whether `publicKey` is the client key of this `domain`.
    func isClient(_ publicKey: [UInt8], in domain: [UInt8]) -> Bool {
        domain.elementsEqual(self.domain.utf8) && publicKey.count == client.publicKey.count
            && sodium_memcmp(publicKey, client.publicKey, publicKey.count) == 0
    }
}
