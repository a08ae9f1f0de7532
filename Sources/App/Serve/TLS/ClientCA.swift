internal import ACSRuntime
internal import NIOSSL

/// Finds certificates in `node.http.tls.client_ca` that cannot vouch for any client. The server accepts a client only
/// if a chain leads from the client's certificate to a self-signed one in this file.
enum ClientCA {
    /// Returns warnings with the reasons why some certificates are of no use. Throws the reasons if none is of use.
    static func check(_ certificates: [NIOSSLCertificate], key: String, path: String) throws(UnusableFile) -> [String] {
        var names: [CertificateNames] = []
        var hasUnknownKey = false
        for certificate in certificates {
            if (try? certificate.extractPublicKey()) == nil {
                hasUnknownKey = true
            } else if let found = (try? certificate.toDERBytes()).flatMap({ CertificateNames(der: $0) }) {
                names.append(found)
            }
        }
        var reasons: [String] = []
        if hasUnknownKey { reasons.append("it has a key of a kind that cannot be used, such as RSA-PSS") }
        let usable = names.filter { $0.leadsToRoot(in: names) }
        if usable.count < names.count {
            reasons.append("it has an intermediate CA without the root that signed it; put the root beside it")
        }
        guard !usable.isEmpty || reasons.isEmpty else {
            throw UnusableFile(key: key, path: path, reason: reasons.joined(separator: "; "))
        }
        return reasons.map { "\(key): \($0)" }
    }
}

/// The issuer and the subject of a certificate, as the bytes of the two names (RFC 5280 §4.1).
private struct CertificateNames {
    let issuer: [UInt8]
    let subject: [UInt8]

    /// `nil` if the bytes are no certificate.
    init?(der: [UInt8]) {
        var outer = DERReader(der[...])
        guard let certificate = outer.next() else { return nil }
        var inner = DERReader(certificate.content)
        guard let body = inner.next() else { return nil }
        var fields = DERReader(body.content)
        // The fields are: version (missing if it is 1), serial number, algorithm, issuer, validity, subject.
        guard let first = fields.next(), first.tag != 0xa0 || fields.next() != nil else { return nil }
        guard fields.next() != nil, let issuer = fields.next(), fields.next() != nil, let subject = fields.next() else {
            return nil
        }
        self.issuer = Array(issuer.content)
        self.subject = Array(subject.content)
    }

    func leadsToRoot(in others: [Self]) -> Bool {
        var current = self
        for _ in 0...others.count {
            if current.issuer == current.subject { return true }
            guard let next = others.first(where: { $0.subject == current.issuer }) else { return false }
            current = next
        }
        return false
    }
}

/// Reads elements of DER, one after the other.
private struct DERReader {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

    mutating func next() -> (tag: UInt8, content: ArraySlice<UInt8>)? {
        guard let tag = rest.popFirst(), var length = rest.popFirst().map({ Int($0) }) else { return nil }
        if length >= 0x80 {
            // The number of bytes of the length. Files are so short that four bytes suffice.
            let count = length - 0x80
            guard (1...4).contains(count), rest.count >= count else { return nil }
            length = rest.prefix(count).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(count)
        }
        guard rest.count >= length else { return nil }
        let content = rest.prefix(length)
        rest = rest.dropFirst(length)
        return (tag, content)
    }
}
