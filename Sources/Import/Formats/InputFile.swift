internal import ACSRuntime
internal import Glibc
package import NIOCore

/// A file or the standard input, read in pieces. Reading blocks.
///
/// A file in another encoding than UTF-8 is read like a pipe, since a conversion cannot begin in the middle.
package final class InputFile {
    /// What the copies of a file share.
    private final class Origin {
        let path: String
        let descriptor: Int32
        let isSeekable: Bool
        var conversion: ConvertedFile?
        /// For a pipe: a file without a name, which keeps the pieces that some copy has not yet read.
        var spool: Int32?
        var spooledBytes: off_t = 0
        /// A terminal would wait for more after its end.
        var hasEnded: Bool = false

        init(path: String, descriptor: Int32, conversion: ConvertedFile?) {
            self.conversion = conversion
            isSeekable = conversion == nil && lseek(descriptor, 0, SEEK_CUR) >= 0
            (self.path, self.descriptor) = (path, descriptor)
        }

        deinit {
            close(descriptor)
            if let spool { close(spool) }
        }
    }

    private static let pieceBytes = 64 << 10

    private var origin: Origin
    /// In a seekable file, or else in the spool.
    private var offset: off_t

    /// `-` is the standard input.
    package init(_ path: String, encoding: TextEncoding = .utf8) throws {
        let conversion: ConvertedFile? = encoding == .utf8 ? nil : try ConvertedFile(encoding: encoding)
        let descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "open \(path)") }
        origin = Origin(path: path, descriptor: descriptor, conversion: conversion)
        offset = origin.isSeekable ? max(0, lseek(descriptor, 0, SEEK_CUR)) : 0
    }

    private init(_ origin: Origin, offset: off_t) { (self.origin, self.offset) = (origin, offset) }

    /// A second reader of the bytes that this one has not yet read. While both exist, a pipe goes through a temporary file.
    func copy() -> InputFile { InputFile(origin, offset: offset) }

    /// `nil` at the end. A converted piece may be empty.
    package func nextPiece() throws -> ByteBuffer? {
        let file: Int32? = origin.isSeekable ? origin.descriptor : offset < origin.spooledBytes ? origin.spool : nil
        guard file != nil || !origin.hasEnded else { return nil }
        var piece = ByteBuffer()
        try piece.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.pieceBytes) { room in
            guard let address = room.baseAddress else { return 0 }
            while true {
                let count: Int =
                    if let file { pread(file, address, room.count, offset) } else {
                        read(origin.descriptor, address, room.count)
                    }
                if count >= 0 { return count }
                guard errno == EINTR else { throw SystemFailure(cannot: "read \(origin.path)") }
            }
        }
        let isEnd: Bool = piece.readableBytes == 0
        if file == nil, let text = try origin.conversion?.text(of: Array(piece.readableBytesView)) {
            piece = ByteBuffer(bytes: text)
        }
        if isEnd { origin.hasEnded = true }
        guard !isEnd || piece.readableBytes > 0 else { return nil }
        if file != nil {
            offset += off_t(piece.readableBytes)
        } else if !isKnownUniquelyReferenced(&origin) {
            let spool: Int32 = try origin.spool ?? Self.temporaryFile()
            origin.spool = spool
            try piece.write(to: spool, named: "a temporary copy of the input")
            origin.spooledBytes += off_t(piece.readableBytes)
            offset = origin.spooledBytes
        }
        return piece
    }

    /// The descriptor of a new file without a name.
    static func temporaryFile() throws -> Int32 {
        let directory: String = Environment["TMPDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? "/var/tmp"
        var name: [CChar] = Array("\(directory)/auto-cluster-sync.XXXXXX".utf8CString)
        let descriptor: Int32 = mkstemp(&name)
        guard descriptor >= 0 else {
            throw SystemFailure(cannot: "make a temporary copy of the input in \(directory); set TMPDIR")
        }
        unlink(name)
        return descriptor
    }
}
