/// What the store asks of a file system, besides what SQLite asks. It is the system's, or that of a simulator.
package protocol FileSystem: Sendable {
    /// SQLite's name for it (https://sqlite.org/vfs.html); `nil`: the system's.
    var vfsName: String? { get }
    /// The canonical path of the file: absolute and without symbolic links. Throws `cannotOpen` unless the file can be
    /// opened or created for writing.
    func resolve(_ name: String) throws(StoreError) -> String
    /// The first `count` bytes of a file, or all bytes of a shorter one; `nil`: there is no file.
    func beginning(of path: String, count: Int) throws(StoreError) -> [UInt8]?
    /// The size in bytes; 0: there is no file.
    func size(of path: String) -> Int64
    /// The identity changes when another file takes the name; `nil`: there is no file.
    func identity(of path: String) -> FileIdentity?
    /// Follows the file that has this path now. The result tells whether that file has lost its last name.
    func watchRemoval(of path: String) -> @Sendable () -> Bool
    /// Renames a file durably within its directory. A file at `target` is replaced.
    func rename(_ path: String, to target: String) throws(StoreError)
    /// Removes a file, if there is one.
    func remove(_ path: String) throws(StoreError)
    /// Keeps a second node off the database. Throws `inUse` if another node has it open.
    func lock(database: String) throws(StoreError) -> any DatabaseLock
}

/// Identifies a file, independently of its name.
package struct FileIdentity: Hashable, Sendable {
    private let device: UInt64
    private let number: UInt64

    /// On a real file system, the numbers of the device and of the inode.
    package init(device: UInt64, number: UInt64) {
        self.device = device
        self.number = number
    }
}

/// A lock that a node holds as long as its database is open.
package protocol DatabaseLock: AnyObject, Sendable {
    /// Takes the lock again if its file was removed. Throws `inUse` if another node has taken it meanwhile.
    func renew() throws(StoreError)
    /// Releases the lock. May be called more than once.
    func release()
    /// When the latest starts found that the run before had not released the lock, in milliseconds since 1970. A release
    /// forgets them.
    var crashTimes: [Int64] { get }
}

extension DatabaseLock {
    /// A lock without a file remembers nothing.
    package var crashTimes: [Int64] { [] }
}
