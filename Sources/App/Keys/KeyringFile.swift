internal import Glibc
internal import Keys
internal import NIOCore
internal import Store

/// The content of the file in which a node keeps its keyring, once a command has changed the ring.
///
///     auto-cluster-sync keyring 1
///     key BASE64      one line for each key; the first one seals
///     known NAME      one line for each key that the configuration may still name
///     end
struct KeyringFile: Equatable, Sendable {
    static let setting = "cluster.keyring_file"
    /// Above this number the oldest name is forgotten, but none of the configuration.
    static let maxKnownCount = 64
    private static let heading = "auto-cluster-sync keyring 1"
    private static let maxBytes = 4_096

    let ring: Keyring
    private let known: [KeyName]

    /// The state of a node without a file.
    init(configured ring: Keyring) { self.init(ring, known: []) }

    private init(_ ring: Keyring, known: [KeyName]) { (self.ring, self.known) = (ring, known) }

    /// `nil` unless `bytes` would write the same content.
    init?(_ content: [UInt8]) {
        let lines = String(decoding: content.prefix(Self.maxBytes), as: UTF8.self).split(separator: "\n")
        func values(_ word: String) -> [String] {
            lines.filter { $0.hasPrefix(word) }.map { String($0.dropFirst(word.count)) }
        }
        let keys = values("key ").prefix(Keyring.maxCount).compactMap { ClusterKey(base64: $0) }
        guard let ring = Keyring(keys.map(Keyring.Entry.sealed)) else { return nil }
        self.init(ring, known: values("known ").compactMap { KeyName(digits: $0) })
        guard bytes == content else { return nil }
    }

    var bytes: [UInt8] {
        let lines = [Self.heading] + ring.keys.map { "key \($0.base64)" } + known.map { "known \($0)" }
        return Array((lines.joined(separator: "\n") + "\nend\n").utf8)
    }

    /// Whether the ring has this key, or had it lately.
    func knows(_ name: KeyName) -> Bool { ring.names.contains(name) || known.contains(name) }

    /// The content after a change of the ring.
    func replacing(_ new: Keyring, configured: Keyring) -> Self {
        var seen: Set<KeyName> = []
        let names = (configured.names + ring.names + known).filter { seen.insert($0).inserted }
        return Self(new, known: Array(names.prefix(Self.maxKnownCount)))
    }

    /// The file at `path`; `nil` if there is none. Blocks.
    ///
    /// The file overrides the configuration. A configured key that the ring never had shows that the operator expects
    /// the opposite, so it is an error.
    static func read(_ path: String, configured: Keyring) throws(UnusableFile) -> Self? {
        var status = stat()
        if lstat(path, &status) != 0, [ENOENT, ENOTDIR, ENAMETOOLONG].contains(errno) { return nil }
        if stat(path, &status) == 0, ![0, geteuid()].contains(status.st_uid) || status.st_mode & S_IWOTH != 0 {
            throw UnusableFile(key: setting, path: path, reason: "another user owns it, or every user may write to it")
        }
        let advice = "remove the file to start with the keys of the configuration"
        guard let file = Self(try UnusableFile.read(path, key: setting, maximumBytes: maxBytes).bytes) else {
            throw UnusableFile(key: setting, path: path, reason: "it is damaged; \(advice)")
        }
        guard let stranger = configured.names.first(where: { !file.knows($0) }) else { return file }
        throw UnusableFile(
            key: setting, path: path,
            reason: "it has the keys \(file.ring.names.text), and the configuration names \(stranger); \(advice)")
    }

    /// Replaces the file at `path` in one step, for its owner alone, and flushes it to the disk. Blocks.
    func write(to path: String) throws {
        let draftPath = path + ".partial"
        // An existing draft could have another mode, or be a link.
        unlink(draftPath)
        let descriptor = open(draftPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw CommandFailure.cannot("create \(draftPath)") }
        defer {
            close(descriptor)
            unlink(draftPath)
        }
        try ByteBuffer(bytes: bytes).write(to: descriptor, named: draftPath)
        guard fsync(descriptor) == 0 else { throw CommandFailure.cannot("write \(draftPath)") }
        try SystemFiles().rename(draftPath, to: path)
    }
}

extension [KeyName] {
    /// The names for the log and for messages.
    var text: String { map(\.description).joined(separator: ",") }
}
