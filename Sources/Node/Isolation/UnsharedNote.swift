internal import ACSRuntime
internal import Glibc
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

    /// Blocks. Without `isDurable`, an existing file is overwritten and not synced, so a power cut may leave a lower count.
    func write(to path: String, of node: NodeID, isDurable: Bool) throws {
        let line: [UInt8] = Array("\(node) \(sinceMilliseconds) \(count)\n".utf8)
        if !isDurable, case let descriptor = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK), descriptor >= 0
        {
            defer { close(descriptor) }
            if pwrite(descriptor, line, line.count, 0) == line.count, ftruncate(descriptor, off_t(line.count)) == 0 {
                return
            }
        }
        try line.replaceFile(at: path)
    }
}
