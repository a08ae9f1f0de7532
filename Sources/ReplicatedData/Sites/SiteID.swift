internal import Transport

/// Stands for the name of a site in rows, trees and messages. See DESIGN.md, "Sites".
package struct SiteID: Hashable, Comparable, Sendable {
    /// A hash of the name, and never 0.
    package let rawValue: UInt64

    package init(_ name: String) {
        var name: String = name
        self = name.withUTF8(Self.init(utf8:))
    }

    /// 0 stands for no site.
    package init?(rawValue: UInt64) {
        guard rawValue != 0 else { return nil }
        self.rawValue = rawValue
    }

    init(utf8 name: UnsafeBufferPointer<UInt8>) {
        rawValue = UInt64(truncatingIfNeeded: SipHash(key0: 0, key1: 0).hash(UnsafeRawBufferPointer(name))) | 1
    }

    /// Whether a view has the rows of this site. A `site` of `nil` stands for the shared rows, a `view` for all rows.
    static func isVisible(_ site: @autoclosure () -> SiteID?, at view: SiteID?) -> Bool {
        view == nil || site().map { $0 == view } ?? true
    }

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

extension Set<SiteID> {
    /// A count u16, then each site as u64, in ascending order.
    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt16(count))
        for site in sorted() { bytes.append(bigEndian: site.rawValue) }
    }

    init(from reader: inout ByteReader) throws {
        self.init()
        let count = Int(try reader.integer(UInt16.self))
        guard count <= VersionVector.maxCount else { throw RowCodec.Failure.invalid }
        for _ in 0..<count {
            guard let site = SiteID(rawValue: try reader.integer()) else { throw RowCodec.Failure.invalid }
            insert(site)
        }
    }
}
