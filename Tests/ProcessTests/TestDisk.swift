import Foundation

/// A file system for one node, which can be full or refuse writes.
///
/// Only processes that are started with its launcher see the mount. It disappears with this object.
final class TestDisk {
    enum Kind: String {
        /// A file system in memory.
        case tmpfs
        /// A file system in a file, like that of a real disk.
        case ext4
    }

    let directory: URL
    private let kind: Kind
    private let mounts: KernelNamespace
    private var image: String { directory.path + ".image" }
    private let megabytes: Int

    init(_ kind: Kind, megabytes: Int = 12) throws {
        self.kind = kind
        self.megabytes = megabytes
        directory = FileManager.default.temporaryDirectory.appendingPathComponent("acs-disk-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        mounts = try KernelNamespace(.mounts)
        if kind == .ext4 {
            try mounts.run("truncate --size \(megabytes)M \(image)")
            try mounts.run("mkfs.ext4 -q \(image)")
        }
        try mount()
    }

    deinit {
        try? FileManager.default.removeItem(at: directory)
        try? FileManager.default.removeItem(atPath: image)
    }

    /// Command prefix: executes the following command where this disk is mounted.
    func launcher(in directory: URL) -> [String] { mounts.launcher(in: directory) }

    /// The path by which the tests reach a file on this disk.
    func path(of name: String) -> String { "/proc/\(mounts.pid)/root\(directory.path)/\(name)" }

    /// Fills the disk.
    func fill() throws { try mounts.shell("cat /dev/zero >>'\(directory.path)/ballast' 2>/dev/null; true") }

    func fill(leavingKilobytes count: Int) throws {
        try fill()
        try mounts.run("truncate --size -\(count)K \(directory.path)/ballast")
    }

    func makeRoom() throws { try mounts.run("rm \(directory.path)/ballast") }

    /// From now on no process can write to files with these names, not even if it has them open.
    func protect(_ names: [String]) throws { try changeAttributes("+i", names) }

    func unprotect(_ names: [String]) throws { try changeAttributes("-i", names) }

    private func changeAttributes(_ change: String, _ names: [String]) throws {
        try mounts.run((["chattr", change] + names.map { "\(directory.path)/\($0)" }).joined(separator: " "))
    }

    /// Makes the disk read-only. Fails while a process has a file open for writing. The mount's own options may name a user
    /// that a user namespace lacks.
    func makeReadOnly() throws { try mounts.run("mount --options-mode ignore -o remount,ro \(directory.path)") }

    /// Puts the file system in the state after a failure of its disk: it takes no more writes, not even to open files,
    /// until it is mounted again.
    func abort() throws { try mounts.run("mount -o remount,abort \(directory.path)") }

    /// Mounts the disk again, so that it takes writes. No process may use it meanwhile.
    func mountAnew() throws {
        try mounts.run("umount \(directory.path)")
        try mount()
    }

    private func mount() throws {
        switch kind {
        case .tmpfs: try mounts.run("mount -t tmpfs -o size=\(megabytes)m tmpfs \(directory.path)")
        case .ext4: try mounts.run("mount -o loop \(image) \(directory.path)")
        }
    }
}
