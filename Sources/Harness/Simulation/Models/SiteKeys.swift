internal import ACSReplicatedData

/// The keys of records that stay at their site. Their form is written out here again, so that a mistake in `RowKey.site`
/// does not hide itself.
enum SiteKeys {
    static let prefix: String = "\(Things.name)@/"
    static let mark: UInt8 = UInt8(ascii: "@")

    /// The key of a record of `Things`; without a site, that of a shared one.
    static func key(_ id: String, at site: String?) -> String {
        site.map { "\(prefix)\($0):\(id)" } ?? "\(Things.name)/\(id)"
    }

    /// The site of a record, a receipt or a conflict; `nil`: the row is shared.
    static func site(of key: ByteString) -> String? {
        guard key.utf8.contains(mark) else { return nil }
        let text: String = key.string
        if text.hasPrefix(prefix) { return String(text.dropFirst(prefix.count).prefix { $0 != ":" }) }
        return text.split(separator: "@").last.map(String.init)
    }

    /// Those of these sites whose keys occur in the bytes of a message or a file. No name may begin with another one.
    static func sites(among names: [String], in bytes: [UInt8]) -> Set<String> {
        var found: Set<String> = []
        var rest: ArraySlice<UInt8> = bytes[...]
        while let place = rest.firstIndex(of: mark) {
            rest = rest[(place + 1)...]
            let name: ArraySlice<UInt8> = rest.first == UInt8(ascii: "/") ? rest.dropFirst() : rest
            if let site = names.first(where: { name.starts(with: $0.utf8) }) { found.insert(site) }
        }
        return found
    }
}
