internal import ACSAPIValues
internal import Foundation
internal import JWTKit
internal import NIOCore

/// A key that checks the signatures of one algorithm. A token cannot choose another one for it (RFC 8725 §3.1).
struct SigningKey: Sendable, Equatable {
    struct Fault: Error, CustomStringConvertible { let description: String }

    /// jwt-kit checks the signature, and `JWTVerifier` the claims.
    private struct Payload: JWTPayload {
        func verify(using algorithm: some JWTAlgorithm) {}
    }

    static let maximumSetBytes: Int = 1 << 20
    private static let maximumCount: Int = 100
    /// For each type or curve, its algorithms. The first is that of a key which names none.
    private static let algorithms: [String: [String]] = [
        "RSA": ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"], "P-256": ["ES256"], "P-384": ["ES384"],
        "P-521": ["ES512"], "Ed25519": ["EdDSA"],
    ]

    /// The member `kid`.
    let id: String?
    let algorithm: String
    /// The secret of HS256, or the JSON of a public key.
    private let material: Data

    /// The key of HS256. RFC 7518 §3.2 demands 32 bytes.
    init(secret bytes: [UInt8]) throws(Fault) {
        (id, algorithm) = (nil, "HS256")
        material = Data(bytes.dropLast(bytes.reversed().prefix { $0 == 0x0a || $0 == 0x0d }.count))
        guard material.count >= 32 else {
            throw Fault(description: "expected at least 32 bytes, found \(material.count)")
        }
    }

    /// `nil` for a key that is not for signatures, or of an unknown kind: sets have those too.
    private init?(_ key: JSONObject) {
        let parts: [String] =
            ["RSA": ["n", "e"], "EC": ["crv", "x", "y"], "OKP": ["crv", "x"]][key.string("kty") ?? ""] ?? []
        guard !parts.isEmpty, parts.allSatisfy({ key.string($0) != nil }), key.string("use") ?? "sig" == "sig",
            let known = Self.algorithms[key.string("crv") ?? "RSA"], case let algorithm = key.string("alg") ?? known[0],
            known.contains(algorithm)
        else { return nil }
        (id, self.algorithm) = (key.string("kid"), algorithm)
        let members: [(String, JSONValue)] = (["kty"] + parts).map { ($0, key[$0] ?? .null) }
        let json: JSONValue = .object(JSONObject(members + [("kid", "key"), ("alg", .string(algorithm))]))
        material = Data(json.text.readableBytesView)
    }

    /// The keys of a JSON Web Key Set (RFC 7517), or one such key.
    static func all(in text: String) throws(Fault) -> [SigningKey] {
        guard case .object(let set)? = try? JSONValue(parsing: text.utf8) else {
            let hint: String = text.contains("-----BEGIN") ? ", found PEM" : ""
            throw Fault(description: "expected a JSON Web Key Set such as {\"keys\": […]}" + hint)
        }
        let keys: [SigningKey] = (set["keys"] == nil ? [set] : set.objects("keys")).compactMap(SigningKey.init)
        guard (1...maximumCount).contains(keys.count) else {
            throw Fault(
                description:
                    "expected 1 to \(maximumCount) keys for signatures by RSA, ECDSA or Ed25519, found \(keys.count)")
        }
        return keys
    }

    /// Whether this key has signed the token.
    func hasSigned(_ token: String) async -> Bool {
        let keys: JWTKeyCollection = JWTKeyCollection()
        do {
            if algorithm == "HS256" {
                await keys.add(hmac: HMACKey(from: material), digestAlgorithm: .sha256)
            } else {
                try await keys.add(jwk: JSONDecoder().decode(JWK.self, from: material))
            }
            _ = try await keys.verify(token, as: Payload.self)
            return true
        } catch { return false }
    }
}

extension SigningKey: CustomReflectable {
    /// Shows no secret.
    var customMirror: Mirror { Mirror(self, children: ["algorithm": algorithm]) }
}
