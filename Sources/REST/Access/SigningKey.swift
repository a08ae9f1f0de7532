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

    /// The claims of a new token. `JWTHeaderField` is jwt-kit's type for any JSON.
    private struct NewPayload: JWTPayload {
        let claims: JWTHeaderField

        init(from decoder: any Decoder) throws { claims = try JWTHeaderField(from: decoder) }
        func encode(to encoder: any Encoder) throws { try claims.encode(to: encoder) }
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

    /// RFC 9864 gives EdDSA with this curve a second name. A key and its tokens may each use either.
    static func algorithm(named name: String) -> String { name == "Ed25519" ? "EdDSA" : name }

    /// The key of HS256. RFC 7518 §3.2 demands 32 bytes.
    init(secret bytes: [UInt8]) throws(Fault) {
        (id, algorithm) = (nil, "HS256")
        material = Data(bytes.dropLast(bytes.reversed().prefix { $0 == 0x0a || $0 == 0x0d }.count))
        guard material.count >= 32 else {
            throw Fault(description: "expected at least 32 bytes, found \(material.count)")
        }
    }

    /// `nil` for a key that is not for signatures, or of an unknown kind: sets have those too. Throws for a key
    /// that is for signatures, and cannot check any.
    private init?(_ key: JSONObject) throws(Fault) {
        // RFC 7517 §4.3. Some services publish an empty list, or that of the private key.
        let operations: [String] = key.strings("key_ops")
        guard operations.isEmpty || operations.contains("verify") || operations.contains("sign") else { return nil }
        let parts: [String] =
            ["RSA": ["n", "e"], "EC": ["crv", "x", "y"], "OKP": ["crv", "x"]][key.string("kty") ?? ""] ?? []
        guard !parts.isEmpty, parts.allSatisfy({ key.string($0) != nil }), key.string("use") ?? "sig" == "sig",
            let known = Self.algorithms[key.string("crv") ?? "RSA"],
            case let algorithm = key.string("alg").map(Self.algorithm(named:)) ?? known[0],
            known.contains(algorithm)
        else { return nil }
        if let flaw = Self.flaw(of: key, algorithm: algorithm) {
            let name: String = key.string("kid").map { "the key \(String($0.prefix(64)).debugDescription)" } ?? "a key"
            throw Fault(description: "\(name) \(flaw)")
        }
        (id, self.algorithm) = (key.string("kid"), algorithm)
        let members: [(String, JSONValue)] = (["kty"] + parts).map { ($0, key[$0] ?? .null) }
        let json: JSONValue = .object(JSONObject(members + [("kid", "key"), ("alg", .string(algorithm))]))
        material = Data(json.text.readableBytesView)
    }

    /// The keys of a JSON Web Key Set (RFC 7517), or one such key. `skipped` learns of the first unusable key beside usable
    /// ones. Such a set is accepted, since it may withdraw a key.
    static func all(in text: String, skipped: (Fault) -> Void = { _ in }) throws(Fault) -> [SigningKey] {
        guard case .object(let set)? = try? JSONValue(parsing: text.utf8) else {
            let hint: String = text.contains("-----BEGIN") ? ", found PEM" : ""
            throw Fault(description: "expected a JSON Web Key Set such as {\"keys\": […]}" + hint)
        }
        var keys: [SigningKey] = []
        var firstFault: Fault?
        for member in set["keys"] == nil ? [set] : set.objects("keys") {
            do throws(Fault) {
                if let key = try SigningKey(member) { keys.append(key) }
            } catch { firstFault = firstFault ?? error }
        }
        if let firstFault, keys.isEmpty { throw firstFault }
        guard (1...maximumCount).contains(keys.count) else {
            throw Fault(
                description:
                    "expected 1 to \(maximumCount) keys for signatures by RSA, ECDSA or Ed25519, found \(keys.count)")
        }
        if let firstFault { skipped(firstFault) }
        return keys
    }

    /// Why jwt-kit would refuse the key at each use; `nil`: it is usable.
    private static func flaw(of key: JSONObject, algorithm: String) -> String? {
        let (x, y): (String, String) = (key.string("x") ?? "", key.string("y") ?? "")
        do {
            switch algorithm {
            case "ES256": _ = try ES256PublicKey(parameters: (x, y))
            case "ES384": _ = try ES384PublicKey(parameters: (x, y))
            case "ES512": _ = try ES512PublicKey(parameters: (x, y))
            case "EdDSA": _ = try EdDSA.PublicKey(x: x, curve: .ed25519)
            default: return flaw(ofRSA: key)
            }
            return nil
        } catch { return "is no point of its curve" }
    }

    /// RFC 7518 §3.3 demands 2,048 bits. The upper bounds are those of BoringSSL.
    private static func flaw(ofRSA key: JSONObject) -> String? {
        let sizes: [(name: String, bits: ClosedRange<Int>)] = [("n", 2_048...16_384), ("e", 2...33)]
        for (name, bits) in sizes {
            guard let data = Data(base64URL: (key.string(name) ?? "").utf8) else { return "has a damaged \(name)" }
            let bytes: [UInt8] = Array(data.drop { $0 == 0 })
            let count: Int = 8 * bytes.count - (bytes.first?.leadingZeroBitCount ?? 0)
            guard bits.contains(count) else {
                return "has an \(name) of \(count) bits; expected \(bits.lowerBound) to \(bits.upperBound)"
            }
            guard bytes.last?.isMultiple(of: 2) == false else { return "has a damaged \(name)" }
        }
        return nil
    }

    /// A token with these claims. Only a secret can sign.
    func sign(_ claims: JSONObject) async throws -> String {
        precondition(algorithm == "HS256", "a public key of \(algorithm) cannot sign")
        let json = Data(JSONValue.object(claims).text.readableBytesView)
        let keys = JWTKeyCollection()
        await keys.add(hmac: HMACKey(from: material), digestAlgorithm: .sha256)
        return try await keys.sign(JSONDecoder().decode(NewPayload.self, from: json))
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
