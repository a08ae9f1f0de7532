internal import ACSRuntime
internal import Transport

/// The file that carries the count of unshared writes over a restart. It has one line: node id, last contact and count.
struct UnsharedNote: Hashable, Sendable {
    /// The file has the path of the database with this ending.
    static let suffix: String = ".unshared"

    let sinceMilliseconds: Int64
    let count: Int

    /// `nil` if the file is missing, damaged, or of another database. Blocks.
    static func read(_ path: String, of node: NodeID) -> Self? {
        guard let file = try? SmallFile(path, maximumBytes: 128, timeout: .zero) else { return nil }
        let words: [String] = String(decoding: file.bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(
            String.init)
        guard words.count == 3, NodeID(words[0]) == node, let since = Int64(words[1]), since >= 0,
            let count = Int(words[2]), (1...Int.max / 2).contains(count)
        else { return nil }
        return Self(sinceMilliseconds: since, count: count)
    }

    /// Blocks.
    func write(to path: String, of node: NodeID) throws {
        try Array("\(node) \(sinceMilliseconds) \(count)\n".utf8).replaceFile(at: path)
    }
}
