internal import Transport

/// Names one state of one todo on this node: a digest of its local id and of all that the REST API shows of it.
///
/// Todos have the same version exactly if they look the same in the REST API: to find two texts with one digest of 128
/// bits takes 2^64 tries. The digest covers the columns of `todos` and not the stamps. Another program changes the
/// columns without the stamps, and a row that it inserted has no stamps until the next write.
package struct TodoVersion: Hashable, Sendable {
    /// SipHash-2-4 with a key of zeros. It is not secret.
    package let digest: UInt128

    /// Takes a version that a client sent back.
    package init(digest: UInt128) { self.digest = digest }

    init(of todo: Todo, id: Int64) {
        var (externID, text) = (todo.externID, todo.text)
        digest = externID.withUTF8 { externID in
            text.withUTF8 { text in Self.digest(todo, id, externID, text) }
        }
    }

    /// The bytes belong to one todo only, since the length of `externID` tells where `text` begins.
    ///
    ///     id  8    created at  8    length of extern_id  4    completed  1    extern_id    todo        (little-endian)
    private static func digest(
        _ todo: Todo, _ id: Int64, _ externID: UnsafeBufferPointer<UInt8>, _ text: UnsafeBufferPointer<UInt8>
    ) -> UInt128 {
        let textStart = 21 + externID.count
        return withUnsafeTemporaryAllocation(byteCount: textStart + text.count, alignment: 8) { bytes in
            bytes.storeBytes(of: id.littleEndian, as: Int64.self)
            bytes.storeBytes(of: todo.createdAtMilliseconds.littleEndian, toByteOffset: 8, as: Int64.self)
            bytes.storeBytes(of: UInt32(externID.count).littleEndian, toByteOffset: 16, as: UInt32.self)
            bytes[20] = todo.isCompleted ? 1 : 0
            UnsafeMutableRawBufferPointer(rebasing: bytes[21..<textStart]).copyMemory(
                from: UnsafeRawBufferPointer(externID))
            UnsafeMutableRawBufferPointer(rebasing: bytes[textStart...]).copyMemory(from: UnsafeRawBufferPointer(text))
            return SipHash(key0: 0, key1: 0).hash(UnsafeRawBufferPointer(bytes))
        }
    }
}

extension Todo {
    /// Computed at each call, in about 0.1 µs.
    package var version: TodoVersion { TodoVersion(of: self, id: id) }

    /// A version without the local id. It is the same on every node.
    package var sharedVersion: TodoVersion { TodoVersion(of: self, id: 0) }
}
