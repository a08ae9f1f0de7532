internal import ACSRuntime
internal import Glibc
internal import NIOCore

/// A file or the standard input, read in pieces. Reading blocks.
final class InputFile {
    private static let pieceBytes = 64 << 10

    private let path: String
    private let descriptor: Int32

    /// `-` is the standard input.
    init(_ path: String) throws {
        let descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "open \(path)") }
        (self.path, self.descriptor) = (path, descriptor)
    }

    deinit { close(descriptor) }

    /// `nil` at the end.
    func nextPiece() throws -> ByteBuffer? {
        var piece = ByteBuffer()
        try piece.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.pieceBytes) { room in
            while true {
                let count = read(descriptor, room.baseAddress, room.count)
                if count >= 0 { return count }
                guard errno == EINTR else { throw SystemFailure(cannot: "read \(path)") }
            }
        }
        return piece.readableBytes > 0 ? piece : nil
    }
}
