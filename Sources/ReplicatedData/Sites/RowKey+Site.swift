/// The site of a row follows from its key alone, since tombstones and refusals have nothing else.
///
///     readings@/north:17           the record `north:17` of the collection `readings`
///     acs_receipts/…@north         a receipt or a conflict of that site
extension RowKey {
    /// Ends the name of a collection whose records have sites, and precedes the site of a receipt or a conflict.
    package static let siteMark: UInt8 = UInt8(ascii: "@")

    /// `nil`: the row is shared, so that all nodes hold it.
    package var site: SiteID? {
        guard kind == .record else { return nil }
        var string: String = text.string
        return string.withUTF8 { Self.siteName(in: $0).map(SiteID.init(utf8:)) }
    }

    /// Whether the row is in the view of this site: it is shared, or belongs to the site. `nil` stands for all rows.
    package func isVisible(at view: SiteID?) -> Bool { view == nil || site.map { $0 == view } ?? true }

    private static func siteName(in text: UnsafeBufferPointer<UInt8>) -> UnsafeBufferPointer<UInt8>? {
        guard let slash = text.firstIndex(of: UInt8(ascii: "/")), slash > 0 else { return nil }
        let id: Slice<UnsafeBufferPointer<UInt8>> = text[(slash + 1)...]
        if text[slash - 1] == siteMark { return .init(rebasing: id.prefix { $0 != UInt8(ascii: ":") }) }
        guard text.starts(with: "acs_".utf8), let mark = id.lastIndex(of: siteMark) else { return nil }
        return .init(rebasing: text[(mark + 1)...])
    }
}
