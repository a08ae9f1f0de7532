internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSRuntime
internal import NIOCore
internal import NIOSSL

/// Makes the TLS context of a server from the files that the configuration names.
enum TLSContext {
    /// The content of the files. None of them is used unless all can be.
    struct Loaded: Sendable {
        var context: NIOSSLContext
        /// The validity of the node's own certificate.
        var validity: CertificateValidity
        /// Faults that the operator should check, although TLS works.
        var warnings: [String] = []
    }

    /// More than any chain of certificates takes.
    static let maximumFileBytes = 1 << 20
    /// How long a closed connection waits for the client to close its side of TLS.
    private static let shutdownTimeout: TimeAmount = .seconds(1)

    /// The suites of TLS 1.2 with a new key for each connection and authenticated encryption. TLS 1.3 has no others.
    private static let cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
    /// The algorithms with which clients may sign. They cover all kinds of keys that the node's own certificate may
    /// have. The library's default lacks Ed25519 and P-521.
    private static let signatures: [SignatureAlgorithm] = [
        .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .ecdsaSecp521R1Sha512, .ed25519, .rsaPssRsaeSha256,
        .rsaPssRsaeSha384, .rsaPssRsaeSha512, .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512,
    ]

    /// Reads the files. Blocks.
    static func load(_ files: Settings.TLSFiles, from reader: CredentialFiles = CredentialFiles()) throws(UnusableFile)
        -> Loaded
    {
        var files: Settings.TLSFiles = files
        files.certificate = try reader.locator.locate(files.certificate, key: "node.http.tls.cert")
        files.key = try reader.locator.locate(files.key, key: "node.http.tls.key")
        if let path = files.clientCA {
            files.clientCA = try reader.locator.locate(path, key: "node.http.tls.client_ca")
        }
        let chain = try certificates(files.certificate, key: "node.http.tls.cert", reader)
        let (key, isReadableByAll) = try privateKey(files.key, reader)
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.minimumTLSVersion = .tlsv12
        configuration.cipherSuites = cipherSuites
        configuration.applicationProtocols = ["h2", "http/1.1"]
        configuration.shutdownTimeout = shutdownTimeout
        var warnings: [String] = []
        if let path = files.clientCA {
            let key = "node.http.tls.client_ca"
            let roots = try certificates(path, key: key, reader)
            warnings += try ClientCA.check(roots, key: key, path: path)
            configuration.trustRoots = .certificates(roots)
            configuration.verifySignatureAlgorithms = signatures
            configuration.certificateVerification = .noHostnameVerification
            configuration.sendCANameList = true
        }
        let context: NIOSSLContext
        do {
            context = try NIOSSLContext(configuration: configuration)
        } catch {
            throw UnusableFile(
                key: "node.http.tls.key", path: files.key,
                reason: "it does not fit the certificate in \(files.certificate)")
        }
        if isReadableByAll { warnings.append("node.http.tls.key: every user of this machine can read it") }
        // The chain has at least one certificate.
        let validity = CertificateValidity(start: chain[0].notValidBefore, end: chain[0].notValidAfter)
        if !validity.contains(CertificateValidity.now) {
            warnings.append("node.http.tls.cert: the certificate is not valid at this time")
        }
        return Loaded(context: context, validity: validity, warnings: warnings)
    }

    /// The certificates in a file of PEM, at least one. Blocks.
    static func certificates(_ path: String, key: String, _ reader: CredentialFiles) throws(UnusableFile)
        -> [NIOSSLCertificate]
    {
        let file = try reader.read(path, key: key, maximumBytes: maximumFileBytes)
        guard let certificates = try? NIOSSLCertificate.fromPEMBytes(Array(file.text.utf8)), !certificates.isEmpty
        else {
            throw UnusableFile(key: key, path: path, reason: "it holds no certificate in PEM, or a damaged one")
        }
        return certificates
    }

    private static func privateKey(_ path: String, _ reader: CredentialFiles) throws(UnusableFile) -> (
        NIOSSLPrivateKey, isReadableByAll: Bool
    ) {
        let key = "node.http.tls.key"
        let file = try reader.read(path, key: key, maximumBytes: maximumFileBytes)
        // PKCS #8 and OpenSSL's older format mark encrypted keys in these two ways.
        let text = file.text
        guard !text.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----"), !text.contains("Proc-Type: 4,ENCRYPTED") else {
            throw UnusableFile(
                key: key, path: path, reason: "the TLS key is encrypted; expected one without a passphrase")
        }
        guard let privateKey = try? NIOSSLPrivateKey(bytes: Array(text.utf8), format: .pem) else {
            throw UnusableFile(key: key, path: path, reason: "it holds no private key in PEM, or a damaged one")
        }
        return (privateKey, file.isReadableByAll)
    }
}
