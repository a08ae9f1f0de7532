internal import ACSAPIValues
internal import CACSSodium
internal import Foundation
internal import NIOCore

/// A key that checks the signatures of one algorithm. A token cannot choose another one for it (RFC 8725 §3.1).
struct SigningKey: Sendable, Equatable {
    struct Fault: Error, CustomStringConvertible { let description: String }

    private enum Material: Equatable {
        case secret([UInt8])
        case publicKey(PublicKey)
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
    private let material: Material

    /// RFC 9864 gives EdDSA with this curve a second name. A key and its tokens may each use either.
    static func algorithm(named name: String) -> String { name == "Ed25519" ? "EdDSA" : name }

    /// The key of HS256. RFC 7518 §3.2 demands 32 bytes.
    init(secret bytes: [UInt8]) throws(Fault) {
        let secret: [UInt8] = bytes.dropLast(bytes.reversed().prefix { $0 == 0x0a || $0 == 0x0d }.count)
        guard secret.count >= 32 else {
            throw Fault(description: "expected at least 32 bytes, found \(secret.count)")
        }
        id = nil
        algorithm = "HS256"
        material = .secret(secret)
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
        do throws(Fault) {
            material = .publicKey(try Self.publicKey(key, algorithm: algorithm))
        } catch {
            let name: String = key.string("kid").map { "the key \(String($0.prefix(64)).debugDescription)" } ?? "a key"
            throw Fault(description: "\(name) \(error)")
        }
        id = key.string("kid")
        self.algorithm = algorithm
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

    private static func publicKey(_ key: JSONObject, algorithm: String) throws(Fault) -> PublicKey {
        let material: PublicKey.Material
        switch algorithm {
        case "ES256", "ES384", "ES512":
            material = .ecdsa(
                curve: key.string("crv") ?? "", x: bytes("x", of: key) ?? [], y: bytes("y", of: key) ?? [])
        case "EdDSA": material = .ed25519(bytes("x", of: key) ?? [])
        default:
            // RFC 7518 §3.3 demands 2,048 bits. The upper bounds limit the work that a wrong token can cause.
            material = .rsa(
                modulus: try oddNumber("n", of: key, bits: 2_048...16_384),
                exponent: try oddNumber("e", of: key, bits: 2...33))
        }
        guard let key = PublicKey(material) else {
            throw Fault(description: key["crv"] == nil ? "is refused by libcrypto" : "is no point of its curve")
        }
        return key
    }

    private static func bytes(_ name: String, of key: JSONObject) -> [UInt8]? {
        key.string(name).flatMap { Data(base64URL: $0.utf8) }.map(Array.init)
    }

    /// A number of an RSA key, without leading zeros.
    private static func oddNumber(_ name: String, of key: JSONObject, bits: ClosedRange<Int>) throws(Fault) -> [UInt8] {
        let damage = Fault(description: "has a damaged \(name)")
        guard let padded = bytes(name, of: key) else { throw damage }
        let number: [UInt8] = Array(padded.drop { $0 == 0 })
        let count: Int = 8 * number.count - (number.first?.leadingZeroBitCount ?? 0)
        guard bits.contains(count) else {
            throw Fault(
                description: "has an \(name) of \(count) bits; expected \(bits.lowerBound) to \(bits.upperBound)")
        }
        guard number.last?.isMultiple(of: 2) == false else { throw damage }
        return number
    }

    /// A token with these claims. Only a secret can sign.
    func sign(_ claims: JSONObject) -> String {
        guard case .secret(let secret) = material else {
            preconditionFailure("a public key of \(algorithm) cannot sign")
        }
        let header = Data(#"{"alg":"HS256","typ":"JWT"}"#.utf8)
        let message: String = header.base64URL + "." + Data(JSONValue.object(claims).text.readableBytesView).base64URL
        return message + "." + Data(Self.hmac(of: Array(message.utf8), secret: secret)).base64URL
    }

    /// Whether this key has signed the token, by the key's own algorithm. `JWTVerifier` checks the header and the claims.
    func hasSigned(_ token: String) -> Bool {
        let dot = UInt8(ascii: ".")
        let parts: [Substring.UTF8View] = token.utf8.split(separator: dot, omittingEmptySubsequences: false)
        guard parts.count == 3, let signature = Data(base64URL: parts[2]).map(Array.init) else { return false }
        let message: [UInt8] = Array(token.utf8[..<parts[1].endIndex])
        switch material {
        case .secret(let secret):
            let expected: [UInt8] = Self.hmac(of: message, secret: secret)
            return signature.count == expected.count && sodium_memcmp(signature, expected, expected.count) == 0
        case .publicKey(let key): return key.hasSigned(message, with: signature, algorithm: algorithm)
        }
    }

    private static func hmac(of message: [UInt8], secret: [UInt8]) -> [UInt8] {
        var state = crypto_auth_hmacsha256_state()
        var code = [UInt8](repeating: 0, count: crypto_auth_hmacsha256_bytes())
        crypto_auth_hmacsha256_init(&state, secret, secret.count)
        crypto_auth_hmacsha256_update(&state, message, UInt64(message.count))
        crypto_auth_hmacsha256_final(&state, &code)
        return code
    }
}

extension SigningKey: CustomReflectable {
    /// Shows no secret.
    var customMirror: Mirror { Mirror(self, children: ["algorithm": algorithm]) }
}
