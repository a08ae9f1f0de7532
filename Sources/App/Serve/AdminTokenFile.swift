internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Glibc
internal import NIOCore

/// The file in which a node leaves its `MadeAdminToken` for the commands of its user. It is a file of tokens:
///
///     3f9c…
///     # listens at 127.0.0.1 8080
struct AdminTokenFile: Sendable {
    /// Follows the path of the database.
    static let suffix: String = "-admin-token"
    private static let addressPrefix: String = "# listens at "
    private static let maximumBytes: Int = 1_024

    private let path: String
    private let token: AccessToken
    private let listener: SocketAddress
    private let owner: uid_t

    /// Blocks. Only this process's user can read the file at any moment.
    static func write(_ token: AccessToken, listener: HostAndPort, to path: String) throws {
        let descriptor: Int32 = try openOwn(path) ?? create(path)
        defer { close(descriptor) }
        guard fchmod(descriptor, 0o600) == 0, privateStatus(of: descriptor) != nil else {
            throw SystemFailure(code: EPERM, "cannot make \(path) private; set node.http.admin_tokens_file")
        }
        // The address of a connection has no zone.
        let host: Substring = listener.host.prefix { $0 != "%" }
        let bytes: [UInt8] = token.bytes + Array("\n\(addressPrefix)\(host) \(listener.port)\n".utf8)
        try bytes.withUnsafeBytes { try $0.write(to: descriptor, named: path) }
        guard ftruncate(descriptor, off_t(bytes.count)) == 0 else { throw SystemFailure(cannot: "write \(path)") }
    }

    /// The file of an earlier start keeps its block, so it can be written on a full disk. Another user may have any
    /// other file open.
    private static func openOwn(_ path: String) -> Int32? {
        let descriptor: Int32 = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else { return nil }
        if let status = privateStatus(of: descriptor), status.st_uid == geteuid(), status.st_nlink == 1 {
            return descriptor
        }
        close(descriptor)
        return nil
    }

    private static func create(_ path: String) throws -> Int32 {
        guard unlink(path) == 0 || errno == ENOENT else { throw SystemFailure(cannot: "replace \(path)") }
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "create \(path)") }
        return descriptor
    }

    /// `nil` unless the file is a regular one that only its owner can open.
    private static func privateStatus(of descriptor: Int32) -> stat? {
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o077 == 0 else {
            return nil
        }
        return status
    }

    /// Reads the file that a listener has named. That listener may be anybody's. The error tells the operator what to do.
    init(at path: String) throws {
        guard path.hasPrefix("/"), path.hasSuffix(Self.suffix), path.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw CommandFailure("the listener asks for a file that no node has made; see --url")
        }
        let descriptor: Int32 = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else {
            let failure = SystemFailure(cannot: "read the node's admin token in \(path)")
            let advice: String =
                failure.code == EACCES
                ? "Run this command as the node's user or with sudo, or give an admin token with --token-file."
                : "A node writes that file when its database is open, and at SIGHUP: see its log, or --token-file."
            throw CommandFailure("\(failure)\n\(advice)")
        }
        defer { close(descriptor) }
        guard let status = Self.privateStatus(of: descriptor) else {
            throw CommandFailure("\(path) is no private file, so it is not used. A restart of the node replaces it.")
        }
        var bytes = [UInt8](repeating: 0, count: Self.maximumBytes)
        let count: Int = read(descriptor, &bytes, Self.maximumBytes)
        let lines: [Substring] = String(decoding: bytes.prefix(max(0, count)), as: UTF8.self).split(separator: "\n")
        guard lines.count >= 2, let token = AccessToken(lines[0]), let listener = Self.address(in: lines[1]) else {
            throw CommandFailure("\(path) lacks the admin token or the node's address: see the node's log")
        }
        self.path = path
        self.token = token
        self.listener = listener
        owner = status.st_uid
    }

    private static func address(in line: Substring) -> SocketAddress? {
        let words: [Substring] = line.dropFirst(addressPrefix.count).split(separator: " ")
        guard line.hasPrefix(addressPrefix), words.count == 2, let port = UInt16(words[1]) else { return nil }
        return try? SocketAddress(ipAddress: String(words[0]), port: Int(port))
    }

    /// The token, if this connection leads to the node that has written the file. Ask for each connection: a name such as
    /// `localhost` has several addresses, and another user may begin to listen at one of them.
    func token(over channel: any Channel) throws -> String {
        // Another network namespace may have the same addresses, so the owner of the listener counts too.
        guard channel.staysOnThisMachine, let peer = channel.remoteAddress, isListener(at: peer),
            LocalListeners.owners(behind: channel).isSubset(of: [owner])
        else {
            let address = HostAndPort(host: listener.ipAddress ?? "", port: UInt16(listener.port ?? 0))
            throw CommandFailure(
                "the admin token in \(path) is for the node at \(address), and another listener has asked for it. "
                    + "Name that node with --url, or give --token-file if you trust this listener.")
        }
        return String(decoding: token.bytes, as: UTF8.self)
    }

    private func isListener(at peer: SocketAddress) -> Bool {
        guard peer.port == listener.port else { return false }
        return listener.ipAddress == peer.ipAddress || listener.ipAddress == "::"
            || listener.ipAddress == "0.0.0.0" && peer.protocol == .inet
    }
}
