package import Keys

/// The content of the file in which a node keeps its keyring, once a command has changed the ring.
///
///     auto-cluster-sync keyring 1
///     key BASE64      one line for each key; the first one seals
///     known NAME      one line for each key that the configuration may still name
///     end
package struct KeyringFile: Equatable, Sendable {
    /// Above this number the oldest name is forgotten, but none of the configuration.
    package static let maxKnownCount = 64
    /// No valid file is longer.
    package static let maxBytes = 4_096
    private static let heading = "auto-cluster-sync keyring 1"

    /// The keys of the node.
    package let ring: Keyring
    private let known: [KeyName]

    /// The state of a node without a file.
    package init(configured ring: Keyring) { self.init(ring, known: []) }

    private init(_ ring: Keyring, known: [KeyName]) { (self.ring, self.known) = (ring, known) }

    /// `nil` unless `bytes` would write the same content.
    package init?(_ content: [UInt8]) {
        let lines = String(decoding: content.prefix(Self.maxBytes), as: UTF8.self).split(separator: "\n")
        func values(_ word: String) -> [String] {
            lines.filter { $0.hasPrefix(word) }.map { String($0.dropFirst(word.count)) }
        }
        let keys = values("key ").prefix(Keyring.maxCount).compactMap { ClusterKey(base64: $0) }
        guard let ring = Keyring(keys.map(Keyring.Entry.sealed)) else { return nil }
        self.init(ring, known: values("known ").compactMap { KeyName(digits: $0) })
        guard bytes == content else { return nil }
    }

    /// The text of the file. It shows the keys.
    package var bytes: [UInt8] {
        let lines = [Self.heading] + ring.keys.map { "key \($0.base64)" } + known.map { "known \($0)" }
        return Array((lines.joined(separator: "\n") + "\nend\n").utf8)
    }

    /// Whether the ring has this key, or had it lately.
    package func knows(_ name: KeyName) -> Bool { ring.names.contains(name) || known.contains(name) }

    /// The content after a change of the ring.
    package func replacing(_ new: Keyring, configured: Keyring) -> Self {
        var seen: Set<KeyName> = []
        let names = (configured.names + ring.names + known).filter { seen.insert($0).inserted }
        return Self(new, known: Array(names.prefix(Self.maxKnownCount)))
    }
}
