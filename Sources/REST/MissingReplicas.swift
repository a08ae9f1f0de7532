internal import HTTPTypes

/// The header `Sync-Missing`.
enum MissingReplicas {
    static let name: HTTPField.Name = {
        guard let name = HTTPField.Name("Sync-Missing") else { preconditionFailure("that is no name of a header") }
        return name
    }()
    static let note: String =
        "After `Sync-Token: latest`: the replicas that could not be asked, if any, separated by commas. "
        + "A comma in a name is `%2C`, and a long list ends like `and 12 more`."
    /// nginx takes 4 KiB for all headers of an answer.
    static let maxNameBytes: Int = 1_024

    static func text(of names: [String]) -> String {
        var (items, bytes): ([String], Int) = ([], 0)
        for item in names.lazy.map(escaped) {
            bytes += item.utf8.count + 2
            guard bytes <= maxNameBytes else { break }
            items.append(item)
        }
        if items.count < names.count { items.append("and \(names.count - items.count) more") }
        return items.joined(separator: ", ")
    }

    /// Percent-encodes what a reader of lists would split at, trim or unquote (RFC 9110 §5.6), and all that is not ASCII.
    private static func escaped(_ name: String) -> String {
        let bytes: [UInt8] = Array(name.utf8)
        return bytes.enumerated().map { index, byte in
            let least: UInt8 = index == 0 || index == bytes.count - 1 ? 0x21 : 0x20
            let isPlain: Bool = (least...0x7E).contains(byte) && !#"",%"#.utf8.contains(byte)
            let digits: String = (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true)
            return isPlain ? String(UnicodeScalar(byte)) : "%" + digits
        }.joined()
    }
}
