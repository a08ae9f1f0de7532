internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime

/// The certificate authority of a directory. Its key lies beside the hosts' folders, and so reaches no host.
///
/// A renewal keeps that key, so clients keep their `ca.pem`. For the same reason it has no name constraints: those would
/// shut out the hosts that come later.
struct Authority {
    static let certificateFile: String = "ca.pem"
    static let hostCertificateFile: String = "node.pem"
    static let hostKeyFile: String = "node.key"
    private static let keyFile: String = "ca.key"
    private static let lifeYears: Int = 30
    private static let hostLifeYears: Int = 5
    /// A host's certificate with less time left is renewed. So any run of `init` leaves it good for years.
    private static let leastHostYears: Int = 4

    private let top: HostFolder
    /// `nil` until the first host needs it.
    private var certificate: Certificate?
    /// The operator may keep it elsewhere while nothing is to be signed.
    private var key: String?
    /// Whether clients have yet to learn of this authority.
    private(set) var isNew: Bool = false
    /// The hosts that have got a new certificate.
    private(set) var certified: [String] = []

    init(directory: String) throws {
        top = HostFolder(of: nil, in: directory)
        certificate = try top.certificate(Self.certificateFile)
        key = top.has(Self.keyFile) ? try top.read(Self.keyFile).text : nil
    }

    /// Gives a folder the files of TLS that it lacks, and renews those that are due. A certificate of the operator stays.
    /// `aliases` are further names and addresses of the host. Returns whether any file is new.
    @discardableResult
    mutating func certify(_ host: String, aliases: [String], in folder: HostFolder, _ changes: inout FileChanges) throws
        -> Bool
    {
        let present: Certificate? = try folder.certificate(Self.hostCertificateFile)
        guard present?.isOfInit != false else { return false }
        let (authority, isRenewed): (Certificate, Bool) = try current(&changes)
        let names: [String] = [host] + aliases + ["localhost", "127.0.0.1", "::1"]
        let hostKey: String =
            folder.has(Self.hostKeyFile) ? try folder.read(Self.hostKeyFile).text : try Certificate.newKey()
        var hasChanged: Bool = try changes.replace(folder.path + Self.hostKeyFile, hostKey.utf8) || isRenewed
        if try folder.certificate(Self.certificateFile)?.isOfInit != false {
            hasChanged = try changes.replace(folder.path + Self.certificateFile, authority.text.utf8) || hasChanged
        }
        if let present, present.isSigned(by: authority), present.belongs(to: hostKey),
            present.outlasts(years: Self.leastHostYears), names.allSatisfy(present.names)
        {
            return hasChanged
        }
        guard let key, authority.belongs(to: key) else {
            throw CommandFailure(
                "\(host) needs a certificate, but \(top.path + Self.keyFile) is missing or is not the key of "
                    + "\(Self.certificateFile). Put it back, or see docs/deploy.md#a-new-authority")
        }
        let issued: Certificate = try authority.issue(
            for: names, key: hostKey, path: folder.path + Self.hostKeyFile, years: Self.hostLifeYears, signingKey: key)
        try changes.replace(folder.path + Self.hostCertificateFile, issued.text.utf8)
        certified.append(host)
        return true
    }

    /// Makes the authority's own certificate if it is missing, and renews it before a host's would outlast it.
    private mutating func current(_ changes: inout FileChanges) throws -> (Certificate, isRenewed: Bool) {
        if let certificate {
            guard certificate.isOfInit else {
                throw CommandFailure(
                    "\(top.path + Self.certificateFile) is not from init, which needs that name and \(Self.keyFile): "
                        + "move them away")
            }
            guard let key, certificate.belongs(to: key), !certificate.outlasts(years: 2 * Self.hostLifeYears) else {
                return (certificate, false)
            }
        }
        isNew = key == nil
        let key: String = try key ?? Certificate.newKey()
        let made: Certificate = try .ofAuthority(key: key, path: top.path + Self.keyFile, years: Self.lifeYears)
        try changes.replace(top.path + Self.keyFile, key.utf8)
        try changes.replace(top.path + Self.certificateFile, made.text.utf8)
        (certificate, self.key) = (made, key)
        return (made, true)
    }
}

extension HostFolder {
    /// `nil` if the file is missing or empty.
    func certificate(_ name: String) throws -> Certificate? {
        guard has(name), case let text = try read(name).text, !text.isEmpty else { return nil }
        return Certificate(text: text)
    }
}
