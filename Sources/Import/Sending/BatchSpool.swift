internal import ACSCommands
internal import ACSRuntime
internal import ACSStore
internal import Glibc
internal import NIOCore

/// Keeps the checked rows of an import until they may be written. So the input is converted once, and the node gets the rows
/// that it has checked, even if the file changes meanwhile. All but the last few lie in a temporary file without a name.
///
/// Rows with a sort key come back in the order of these keys. All indexes by id then grow at one place, on every node.
final class BatchSpool {
    /// A small import needs no file.
    private static let memoryBytes: Int = 1 << 20

    private var file: Int32?
    private var fileBytes: Int = 0
    /// The bytes that follow those of the file.
    private var latest = ByteBuffer()
    /// The place of each row with a sort key.
    private var sorter: ScratchSorter?
    /// The place of each batch without sort keys.
    private var unsorted: [Range<Int>] = []

    deinit { if let file { close(file) } }

    /// Keeps the first `count` rows. Blocks.
    func append(first count: Int, of batch: ImportBatch) throws {
        if batch.sortKeys.isEmpty {
            unsorted.append(append(0..<count, of: batch))
        } else {
            let sorter: ScratchSorter = try self.sorter ?? ScratchSorter()
            self.sorter = sorter
            for index in 0..<count {
                try sorter.insert(append(index..<index + 1, of: batch), at: batch.sortKeys[index])
            }
        }
        guard latest.readableBytes > Self.memoryBytes else { return }
        let descriptor: Int32 = try file ?? InputFile.temporaryFile()
        file = descriptor
        try latest.write(to: descriptor, named: "a temporary copy of the input; set TMPDIR to another directory")
        fileBytes += latest.readableBytes
        latest.clear()
    }

    private func append(_ rows: Range<Int>, of batch: ImportBatch) -> Range<Int> {
        let start: Int = fileBytes + latest.readableBytes
        batch.encode(rows, to: &latest)
        return start..<fileBytes + latest.readableBytes
    }

    /// Hands over the sorted rows, each as a batch, and then the other batches in their order. Blocks.
    func forEach(_ take: (ImportBatch) async throws -> Void) async throws {
        while let place = try sorter?.next() { try await take(batch(at: place)) }
        for place in unsorted { try await take(batch(at: place)) }
    }

    private func batch(at place: Range<Int>) throws -> ImportBatch {
        var bytes: ByteBuffer
        if let recent = latest.getSlice(at: place.lowerBound - fileBytes, length: place.count) {
            bytes = recent
        } else {
            bytes = ByteBuffer()
            try bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: place.count) { room in
                guard let file, let address = room.baseAddress,
                    case let count = pread(file, address, place.count, off_t(place.lowerBound)), count >= 0
                else { throw SystemFailure(cannot: "read the temporary copy of the input") }
                return count
            }
        }
        guard let batch = ImportBatch(decoding: bytes) else {
            throw CommandFailure("the temporary copy of the input is damaged")
        }
        return batch
    }
}
