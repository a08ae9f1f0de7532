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

    let content: Content
    /// From 1.
    let line: Int
    /// The reason why the value is surely not what its author meant.
    let flaw: String?
    /// The number of nodes from here down, with aliases expanded.
    let size: Int
    var isAliased = false

    init(_ content: Content, line: Int, flaw: String?) {
        (self.content, self.line, self.flaw) = (content, line, flaw)
        size =
            switch content {
            case .scalar: 1
            case .list(let elements): elements.reduce(1) { $0 + $1.size }
            case .mapping(let entries): entries.reduce(1) { $0 + $1.key.size + $1.value.size }
            }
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

    subscript(name: String) -> YAMLNode? {
        guard case .mapping(let entries) = content else { return nil }
        return entries.last { $0.key.text == name }?.value
    }
}
