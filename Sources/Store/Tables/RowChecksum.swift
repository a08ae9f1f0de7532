package import ACSReplicatedData
internal import Transport

/// Eight bytes beside the stamps of a row, which show whether the row is still as this program wrote it.
///
/// The checksum covers the whole encoding: key, values and stamps. Its hash key is fixed, so that it stays valid when
/// the cluster's key changes. The encoding is therefore part of the file's layout: a new encoding needs a migration
/// that computes all checksums anew.
enum RowChecksum {
    private static let hash = SipHash(key0: 0, key1: 0)

    static func of(_ row: EncodedRow) -> Int64 { row.bytes.withUnsafeBytes { of($0) } }

    static func of(_ encoding: [UInt8]) -> Int64 { encoding.withUnsafeBytes { of($0) } }

    static func of(_ encoding: UnsafeRawBufferPointer) -> Int64 {
        Int64(truncatingIfNeeded: hash.hash(encoding))
    }
}

/// The registers of a row that another program has written, as the triggers of the file have noted them.
struct ForeignEdits: OptionSet {
    let rawValue: Int64

    static let presence = Self(rawValue: 1)
    static let text = Self(rawValue: 2)
    static let completed = Self(rawValue: 4)
}

/// What the file says about a row, besides its values and stamps.
struct RowClaim {
    /// `nil`: written by version 1 of the tables, which had no checksums.
    let checksum: Int64?
    let edits: ForeignEdits

    enum Finding: Equatable {
        case asWritten
        /// Another program has written these registers.
        case edited(ForeignEdits)
        /// The row has changed, and no trigger has noted a write.
        case damaged
    }

    /// `checksum`: that of the row as it is now.
    func finding(_ checksum: Int64) -> Finding {
        guard let written = self.checksum, written != checksum else { return .asWritten }
        return edits.isEmpty ? .damaged : .edited(edits)
    }
}

extension EncodedRow {
    /// Differs between versions of a row, and is the same on every node. A compaction does not change it.
    package var version: UInt64 {
        guard hasNotes, let record else { return UInt64(bitPattern: RowChecksum.of(self)) }
        return UInt64(bitPattern: RowChecksum.of(record.lastingBytes))
    }
}
