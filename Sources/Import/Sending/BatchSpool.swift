internal import ACSCommands
internal import ACSRuntime
internal import ACSStore
internal import Glibc
internal import NIOCore

/// Keeps the checked rows of an import until they may be written. So the input is converted once, and the node gets the rows
/// that it has checked, even if the file changes meanwhile. All but the last few lie in a temporary file without a name.
///
/// Rows with a sort key come back in the order of these keys, in at most two runs. All indexes by id then grow at one place, on every node.
final class BatchSpool {
    /// A small import needs no file.
    private static let memoryBytes: Int = 1 << 20
    /// Sorted rows are handed over in batches of about this size.
    private static let sortedBytes: Int = 64 << 10

    private var file: Int32?
    private var fileBytes: Int = 0
    /// The bytes that follow those of the file.
    private var latest = ByteBuffer()
    /// The places of the first batches, as long as their keys ascend. Those of an export all do.
    private var ascending: [Range<Int>] = []
    private var lastKey: String = ""
    /// The place of each further row with a sort key.
    private var sorter: ScratchSorter?
    /// The place of each batch without sort keys.
    private var unsorted: [(kind: ImportBatch.Kind, place: Range<Int>)] = []
    /// The bytes that were last read from the file.
    private var read = ByteBuffer()

    deinit { if let file { close(file) } }

    /// Keeps the first `count` rows. Blocks.
    func append(first count: Int, of batch: ImportBatch) throws {
        if batch.sortKeys.isEmpty {
            unsorted.append((batch.kind, append(0..<count, of: batch)))
        } else if sorter == nil, isAscending(batch.sortKeys.prefix(count)) {
            ascending.append(append(0..<count, of: batch))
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

    private func isAscending(_ keys: ArraySlice<String>) -> Bool {
        keys.allSatisfy { key in !key.utf8.lexicographicallyPrecedes(exchange(&lastKey, with: key).utf8) }
    }

    private func append(_ rows: Range<Int>, of batch: ImportBatch) -> Range<Int> {
        let start: Int = fileBytes + latest.readableBytes
        batch.encode(rows, to: &latest)
        return start..<fileBytes + latest.readableBytes
    }

    /// Hands over the sorted rows, and then the other batches in their order. Blocks.
    func forEach(_ take: (ImportBatch) async throws -> Void) async throws {
        func hand(_ place: Range<Int>, as kind: ImportBatch.Kind) async throws {
            var batch = ImportBatch(kind)
            try append(place, to: &batch)
            try await take(batch)
        }
        for place in ascending { try await hand(place, as: .rows) }
        var sorted = ImportBatch()
        while let place = try sorter?.next() {
            try append(place, to: &sorted)
            if sorted.byteCount >= Self.sortedBytes { try await take(exchange(&sorted, with: ImportBatch())) }
        }
        if !sorted.indices.isEmpty { try await take(sorted) }
        for (kind, place) in unsorted { try await hand(place, as: kind) }
    }

    private func append(_ place: Range<Int>, to batch: inout ImportBatch) throws {
        let recent: ByteBuffer? = latest.getSlice(at: place.lowerBound - fileBytes, length: place.count)
        if recent == nil {
            read.clear()
            try read.writeWithUnsafeMutableBytes(minimumWritableBytes: place.count) { [file] room in
                guard let file, let address = room.baseAddress,
                    case let count = pread(file, address, place.count, off_t(place.lowerBound)), count >= 0
                else { throw SystemFailure(cannot: "read the temporary copy of the input") }
                return count
            }
        }
        guard batch.append(decoding: recent ?? read) else {
            throw CommandFailure("the temporary copy of the input is damaged")
        }
    }
}
