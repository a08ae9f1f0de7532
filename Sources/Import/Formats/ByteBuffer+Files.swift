internal import ACSRuntime
internal import ACSStore
package import NIOCore

extension ByteBuffer {
    /// The number of line feeds in the readable bytes.
    package var lineCount: Int { withUnsafeReadableBytes { $0.count { $0 == .lineFeed } } }

    /// Writes all readable bytes. Blocks. `name` is for the error.
    package func write(to descriptor: Int32, named name: String) throws {
        try withUnsafeReadableBytes { try $0.write(to: descriptor, named: name) }
    }
}
