internal import ACSRuntime
internal import Glibc

/// The files of the operating system.
package struct SystemFiles: FileSystem {
    /// SQLite's default.
    package var vfsName: String? { nil }

    package init() {}

    package func resolve(_ name: String) throws(StoreError) -> String {
        guard !name.isEmpty, !name.utf8.contains(0) else {
            throw .cannotOpen(path: name, reason: "the path is empty or holds a NUL")
        }
        var status = stat()
        let path: String
        if stat(name, &status) == 0 {
            guard let resolved = Self.resolved(name) else {
                throw .cannotOpen(path: name, reason: systemMessage(errno))
            }
            path = resolved
            switch status.st_mode & S_IFMT {
            case S_IFREG: break
            case S_IFDIR: throw .cannotOpen(path: path, reason: "it is a directory")
            default: throw .cannotOpen(path: path, reason: "it is not a regular file")
            }
            guard access(path, R_OK | W_OK) == 0 else {
                throw .cannotOpen(path: path, reason: systemMessage(errno))
            }
        } else {
            guard errno == ENOENT else { throw .cannotOpen(path: name, reason: systemMessage(errno)) }
            let (directory, file) = Self.split(name)
            guard !file.isEmpty, file != ".", file != "..", let resolved = Self.resolved(directory) else {
                throw .cannotOpen(path: name, reason: "there is no directory \(directory)")
            }
            path = resolved == "/" ? "/" + file : resolved + "/" + file
        }
        let (directory, _) = Self.split(path)
        guard access(directory, W_OK | X_OK) == 0 else {
            throw .cannotOpen(path: path, reason: "the directory is not writable: \(systemMessage(errno))")
        }
        return path
    }

    /// See `FileSystem`. The file must not be open in this process: see `FileLock`.
    package func beginning(of path: String, count: Int) throws(StoreError) -> [UInt8]? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return nil }
            throw .cannotOpen(path: path, reason: systemMessage(errno))
        }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: count)
        let found = read(descriptor, &bytes, count)
        guard found >= 0 else { throw .ioError(path: path, reason: systemMessage(errno)) }
        return Array(bytes.prefix(found))
    }

    package func size(of path: String) -> Int64 { FileSize.find(path) }

    package func identity(of path: String) -> FileIdentity? {
        FileNumber.find(path).map { FileIdentity(device: $0.device, number: $0.number) }
    }

    package func lock(database: String) throws(StoreError) -> any DatabaseLock { try FileLock(database: database) }

    package func watchRemoval(of path: String) -> @Sendable () -> Bool {
        let file = PinnedFile(path)
        return { file?.isUnlinked == true }
    }

    package func rename(_ path: String, to target: String) throws(StoreError) {
        guard Glibc.rename(path, target) == 0 else { throw .ioError(path: target, reason: systemMessage(errno)) }
        try syncDirectory(of: target)
    }

    package func remove(_ path: String) throws(StoreError) {
        guard unlink(path) == 0 || errno == ENOENT else { throw .ioError(path: path, reason: systemMessage(errno)) }
    }

    /// Flushes a file or a directory to the disk. SQLite must not have the file open: see `FileLock`.
    package func sync(_ path: String) throws(StoreError) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .ioError(path: path, reason: systemMessage(errno)) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw .ioError(path: path, reason: systemMessage(errno)) }
    }

    /// Makes the name of a file durable. Does nothing where the directory cannot be read, or has no sync.
    func syncDirectory(of path: String) throws(StoreError) {
        let directory: String = Self.split(path).directory
        let descriptor: Int32 = open(directory, O_RDONLY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0 && fsync(descriptor) == 0 || errno == EACCES || errno == EINVAL else {
            throw .ioError(path: directory, reason: systemMessage(errno))
        }
    }

    /// The absolute path of an existing file, without symbolic links; `nil`: see `errno`.
    static func resolved(_ name: String) -> String? {
        guard let resolved = realpath(name, nil) else { return nil }
        defer { free(resolved) }
        return String(cString: resolved)
    }

    /// Where a chain of symbolic links ends, even if no file is there. `path` is absolute.
    static func target(of path: String) -> String {
        var path: String = path
        var bytes = [CChar](repeating: 0, count: Int(PATH_MAX))
        // Linux follows as many links.
        for _ in 0..<40 {
            let count: Int = readlink(path, &bytes, bytes.count)
            guard count > 0 else { break }
            let next = String(decoding: bytes.prefix(count).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
            path = next.hasPrefix("/") ? next : split(path).directory + "/" + next
        }
        return path
    }

    /// `path`, or that with a number, so that neither a file nor a log has the name.
    func unusedName(like path: String) -> String {
        var name: String = path
        var number: Int = 1
        while ["", "-wal"].contains(where: { faccessat(AT_FDCWD, name + $0, F_OK, AT_SYMLINK_NOFOLLOW) == 0 }) {
            number += 1
            name = "\(path)\(number)"
        }
        return name
    }

    static func split(_ name: String) -> (directory: String, file: String) {
        guard let slash = name.utf8.lastIndex(of: UInt8(ascii: "/")) else { return (".", name) }
        let directory = name[..<slash]
        return (directory.isEmpty ? "/" : String(directory), String(name[name.utf8.index(after: slash)...]))
    }
}
