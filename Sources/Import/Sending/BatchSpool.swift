internal import ACSCommands
internal import ACSRuntime
internal import Glibc
internal import NIOCore

/// Keeps the checked rows of an import until they may be written. So the input is converted once, and the node gets the rows
/// that it has checked, even if the file changes meanwhile. All but the last few lie in a temporary file without a name.
final class BatchSpool {
    /// A small import needs no file.
    private static let memoryBytes: Int = 1 << 20

    private var file: Int32?
    /// The size of each batch in the file. All but the last one of an import have many kilobytes.
    private var sizes: [Int] = []
    private var latest: [ByteBuffer] = []

    deinit { if let file { close(file) } }

    /// Keeps the first `count` rows. Blocks.
    func append(first count: Int, of batch: ImportBatch) throws {
        var bytes = ByteBuffer()
        batch.encode(first: count, to: &bytes)
        latest.append(bytes)
        guard latest.reduce(0, { $0 + $1.readableBytes }) > Self.memoryBytes else { return }
        let descriptor: Int32 = try file ?? InputFile.temporaryFile()
        file = descriptor
        for piece in latest {
            try piece.write(to: descriptor, named: "a temporary copy of the input; set TMPDIR to another directory")
            sizes.append(piece.readableBytes)
        }
        latest = []
    }

    /// Hands over the batches in their order. Blocks.
    func forEach(_ take: (ImportBatch) async throws -> Void) async throws {
        func decode(_ bytes: ByteBuffer) throws -> ImportBatch {
            guard let batch = ImportBatch(decoding: bytes) else {
                throw CommandFailure("the temporary copy of the input is damaged")
            }
            return batch
        }
        var offset: off_t = 0
        for size in sizes {
            var bytes = ByteBuffer()
            try bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { room in
                guard let file, let address = room.baseAddress, case let count = pread(file, address, size, offset),
                    count >= 0
                else { throw SystemFailure(cannot: "read the temporary copy of the input") }
                return count
            }
            offset += off_t(size)
            try await take(decode(bytes))
        }
        for bytes in latest { try await take(decode(bytes)) }
    }
}
