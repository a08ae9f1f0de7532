internal import ACSOperations
internal import HTTPTypes

/// The header `Sync-Missing`.
enum MissingReplicas {
    static let name: HTTPField.Name = {
        guard let name = HTTPField.Name("Sync-Missing") else { preconditionFailure("that is no name of a header") }
        return name
    }()
    static let note: String =
        "The replicas whose writes may be missing, separated by commas: the node is not synced or is cut off, "
        + "or could not ask them for `Sync-Token: latest`. "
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
        var text: String = PercentEncoding.encode(name, keeping: " !#$&'()*+-./:;<=>?@[\\]^_`{|}~")
        if text.hasPrefix(" ") { text = "%20" + text.dropFirst() }
        return text.hasSuffix(" ") ? text.dropLast() + "%20" : text
    }
}
