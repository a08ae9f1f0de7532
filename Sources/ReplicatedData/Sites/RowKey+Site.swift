/// The site of a row follows from its key alone, since tombstones and refusals have nothing else.
///
///     readings@/north:17           the record `north:17`, whose `collection` is `readings@`
///     acs_receipts/…@north         a receipt or a conflict of that site
///
/// The mark stays in `collection`. So a site's record is never taken for one of the shared collection `readings`, and
/// `collection`, a slash and `id` give the key, as for any record.
extension RowKey {
    /// Ends the name of a collection whose records have sites, and precedes the site of a receipt or a conflict.
    package static let siteMark: UInt8 = UInt8(ascii: "@")
    /// Ends the site in the id of a record.
    private static let siteEnd: UInt8 = UInt8(ascii: ":")

    /// The key `collection@/site:id`; `nil`: a part is not valid. `maxIDLength` holds for site, colon and id together.
    package init?(collection: String, site: String, id: String) {
        guard Self.isCollectionName(collection.utf8), Self.isSiteName(site.utf8) else { return nil }
        self.init(.record, ByteString("\(collection)@/\(site):\(id)"))
        guard isRecordKey else { return nil }
    }

    /// `nil`: the row is shared, so that all nodes hold it.
    package var site: SiteID? { withSiteName(SiteID.init(utf8:)) }

    /// The name that `site` stands for.
    package var siteName: String? { withSiteName { String(decoding: $0, as: UTF8.self) } }

    /// Whether the row is in the view of this site: it is shared, or belongs to the site. `nil` stands for all rows.
    package func isVisible(at view: SiteID?) -> Bool { SiteID.isVisible(site, at: view) }

    /// The least key after all records of this collection and site. `nil` for a shared row, and for receipts and
    /// conflicts, which lie among those of other sites.
    package var endOfSiteRange: RowKey? {
        guard !isBookkeeping, let siteName else { return nil }
        // The semicolon follows the colon.
        return RowKey(.record, ByteString("\(collection)/\(siteName);"))
    }

    /// The key of another record of this collection and site. `id` is without the site.
    func sibling(id: String) -> RowKey {
        RowKey(.record, ByteString(collection + "/" + (siteName.map { "\($0):\(id)" } ?? id)))
    }

    /// The key that this shared receipt or conflict has at a site.
    func appending(site name: String?) -> RowKey { name.map { RowKey(kind, ByteString("\(text)@\($0)")) } ?? self }

    /// Whether the bytes match `[A-Za-z0-9._-]+`, within `maxNameBytes`.
    package static func isSiteName(_ bytes: some Collection<UInt8>) -> Bool {
        (1...maxNameBytes).contains(bytes.count)
            && bytes.allSatisfy { isWordByte($0) || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-") }
    }

    /// Whether these are the `collection` and the `id` of a site's record, whatever the length of the id.
    static func areOfSite(_ name: UnsafeBufferPointer<UInt8>, _ id: UnsafeBufferPointer<UInt8>) -> Bool {
        guard name.last == siteMark, let end = id.firstIndex(of: siteEnd) else { return false }
        return isCollectionName(name.dropLast()) && isSiteName(id[..<end]) && end + 1 < id.count
    }

    /// The part of a record's key that names its site.
    @inline(__always)
    static func siteName(in text: UnsafeBufferPointer<UInt8>) -> UnsafeBufferPointer<UInt8>? {
        guard let slash = text.firstIndex(of: UInt8(ascii: "/")), slash > 0 else { return nil }
        let id: Slice<UnsafeBufferPointer<UInt8>> = text[(slash + 1)...]
        if text[slash - 1] == siteMark { return .init(rebasing: id.prefix { $0 != siteEnd }) }
        guard slash > 3, text[3] == UInt8(ascii: "_"), let mark = id.lastIndex(of: siteMark),
            text.starts(with: Receipt.prefix.utf8) || text.starts(with: Conflict.prefix)
        else { return nil }
        return .init(rebasing: text[(mark + 1)...])
    }

    private func withSiteName<Value>(_ body: (UnsafeBufferPointer<UInt8>) -> Value) -> Value? {
        guard kind == .record else { return nil }
        var string: String = text.string
        return string.withUTF8 { Self.siteName(in: $0).map(body) }
    }
}
