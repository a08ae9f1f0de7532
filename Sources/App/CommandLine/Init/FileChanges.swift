internal import ACSCommands
internal import ACSRuntime
internal import Foundation

/// Writes files that only their owner can read, and takes all of them back after a failure.
struct FileChanges {
    private static let draftSuffix: String = ".new"

    private var made: [String] = []
    private var replaced: [String] = []

    /// Replacements take effect only after `body` has succeeded.
    static func make<Value>(_ body: (inout Self) throws -> Value) throws -> Value {
        var changes = Self()
        let value: Value
        do { value = try body(&changes) } catch {
            for path in changes.made.reversed() { remove(path) }
            throw CommandFailure("\(error)".trimmingCharacters(in: .newlines) + "\nNothing was written.")
        }
        for path in changes.replaced where rename(path + draftSuffix, path) != 0 {
            throw SystemFailure(cannot: "replace \(path) by \(path + draftSuffix)")
        }
        return value
    }

    /// Where the coming content of a file is.
    func draft(of path: String) -> String { replaced.contains(path) ? path + Self.draftSuffix : path }

    mutating func createFolder(_ path: String) throws {
        guard mkdir(path, 0o700) == 0 else { throw SystemFailure(cannot: "create \(path)") }
        made.append(path)
    }

    /// Throws if the file exists.
    mutating func create(_ path: String, _ content: some Sequence<UInt8>, mode: mode_t = 0o600) throws {
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "create \(path)") }
        defer { close(descriptor) }
        made.append(path)
        try Array(content).withUnsafeBytes { try $0.write(to: descriptor, named: path) }
    }

    /// Also makes a file that is missing. Returns whether the content is new.
    @discardableResult
    mutating func replace(_ path: String, _ content: some Sequence<UInt8>, mode: mode_t = 0o600) throws -> Bool {
        let bytes: [UInt8] = Array(content)
        guard FileManager.default.contents(atPath: path) != Data(bytes) else { return false }
        // An interrupted run may have left one.
        unlink(path + Self.draftSuffix)
        try create(path + Self.draftSuffix, bytes, mode: mode)
        replaced.append(path)
        return true
    }
}
