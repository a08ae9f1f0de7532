internal import Glibc
internal import NIOCore
internal import Runtime

/// A file or the standard input, read in pieces or in lines. Reading blocks.
final class InputFile {
    /// The longest todo takes 7 KiB as JSON.
    static let maxLineBytes = 64 << 10

    /// Number of the line that was read last, from 1.
    private(set) var lineNumber = 0
    private let path: String
    private let descriptor: Int32
    private var unread = ByteBuffer()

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
        try piece.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.maxLineBytes) { room in
            while true {
                let count = read(descriptor, room.baseAddress, room.count)
                if count >= 0 { return count }
                guard errno == EINTR else { throw SystemFailure(cannot: "read \(path)") }
            }
        }
        return piece.readableBytes > 0 ? piece : nil
    }

    /// The next line with its line break; `nil` at the end.
    func nextLine() throws -> ByteBuffer? {
        lineNumber += 1
        while true {
            if let end = unread.readableBytesView.prefix(Self.maxLineBytes).firstIndex(of: UInt8(ascii: "\n")) {
                return unread.readSlice(length: end + 1 - unread.readerIndex)
            }
            guard unread.readableBytes < Self.maxLineBytes else {
                throw CommandFailure("line \(lineNumber): longer than \(Self.maxLineBytes) bytes")
            }
            guard let piece = try nextPiece() else {
                return unread.readableBytes > 0 ? unread.readSlice(length: unread.readableBytes) : nil
            }
            unread.discardReadBytes()
            unread.writeImmutableBuffer(piece)
        }
    }
}
