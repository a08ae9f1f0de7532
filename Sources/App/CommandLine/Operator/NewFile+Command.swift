internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser
internal import NIOCore

extension NewFile {
    /// For an argument of a command.
    convenience init(_ path: String) throws {
        guard !path.isEmpty, path != "-" else { throw ValidationError("expected the name of a new file") }
        try self.init(at: path)
    }

    func append(_ bytes: ByteBuffer) throws { try bytes.withUnsafeReadableBytes(append) }
}
