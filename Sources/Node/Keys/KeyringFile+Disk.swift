internal import ACSCluster
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import Glibc
internal import Keys

extension KeyringFile {
    /// The file at `path`; `nil` if there is none. Blocks.
    ///
    /// The file overrides the configuration. A configured key that the ring never had shows that the operator expects
    /// the opposite, so it is an error.
    static func read(_ path: String, configured: Keyring) throws(UnusableFile) -> Self? {
        let setting = NodeSettings.keyringFileSetting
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

    /// See `replaceFile(at:)`.
    func write(to path: String) throws { try bytes.replaceFile(at: path) }
}

extension [UInt8] {
    /// Replaces the file at `path` in one step, for its owner alone, and flushes it to the disk. Blocks.
    package func replaceFile(at path: String) throws {
        let draftPath = path + ".partial"
        // An existing draft could have another mode, or be a link.
        unlink(draftPath)
        let descriptor = open(draftPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "create \(draftPath)") }
        defer {
            close(descriptor)
            unlink(draftPath)
        }
        try withUnsafeBytes { try $0.write(to: descriptor, named: draftPath) }
        guard fsync(descriptor) == 0 else { throw SystemFailure(cannot: "write \(draftPath)") }
        try SystemFiles().rename(draftPath, to: path)
    }
}

extension [KeyName] {
    /// The names for the log and for messages.
    var text: String { map(\.description).joined(separator: ",") }
}
