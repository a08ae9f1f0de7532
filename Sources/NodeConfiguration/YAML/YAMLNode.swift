/// A value of a YAML document. An alias is the node of its anchor, and merge keys are resolved.
///
/// A scalar stays a text. The rule of its setting decides what it means, so `no` can be a name and `1e3` a token.
final class YAMLNode {
    typealias Entry = (key: YAMLNode, value: YAMLNode)

    enum Content {
        /// A plain scalar has no quotes and is no block.
        case scalar(String, isPlain: Bool)
        case list([YAMLNode])
        /// A key that the file repeats is here twice.
        case mapping([Entry])
    }

    /// How large a node is, with its aliases expanded.
    struct Extent {
        /// Of the nodes from here down.
        var count: Int = 1
        /// Of all their scalars.
        var bytes: Int = 0
        /// The levels below this node.
        var depth: Int = 0

        fileprivate mutating func add(_ child: YAMLNode) {
            count += child.extent.count
            bytes += child.extent.bytes
            depth = max(depth, child.extent.depth + 1)
        }
    }

    let content: Content
    /// From 1.
    let line: Int
    /// The reason why the value is surely not what its author meant.
    let flaw: String?
    let extent: Extent
    var isAliased = false

    init(_ content: Content, line: Int, flaw: String?) {
        (self.content, self.line, self.flaw) = (content, line, flaw)
        var extent = Extent()
        switch content {
        case .scalar(let text, _): extent.bytes = text.utf8.count
        case .list(let elements): for element in elements { extent.add(element) }
        case .mapping(let entries):
            for (key, value) in entries {
                extent.add(key)
                extent.add(value)
            }
        }
        self.extent = extent
    }

    static let nullSpellings = ["~", "null", "Null", "NULL"]

    /// `nil` for a list or a mapping.
    var text: String? { if case .scalar(let text, _) = content { text } else { nil } }

    /// Whether the value is missing or a spelling of `null`.
    var isAbsent: Bool {
        guard case .scalar(let text, isPlain: true) = content else { return false }
        return text.isEmpty || Self.nullSpellings.contains(text)
    }

    /// For the end of the message "found …".
    var kind: String {
        switch content {
        case .scalar(let text, _): text.isEmpty ? "nothing" : "a single value"
        case .mapping: "a mapping"
        case .list: "a list"
        }
    }

    /// Whether this value of an unknown key at the top is only there for aliases. Compose has the same rule for `x-`.
    func isTemplate(named name: String) -> Bool { name.hasPrefix("x-") || isAliased && text == nil }

    subscript(name: String) -> YAMLNode? {
        guard case .mapping(let entries) = content else { return nil }
        return entries.last { $0.key.text == name }?.value
    }
}
