internal import CYaml

/// Parses the text of a configuration file within bounds.
///
/// The nodes are made from the events of libyaml, which comes with Yams. The nodes of Yams would not do: it stops at
/// the first repeated key, and expands aliases without a limit when it compares keys.
struct YAMLDocument {
    /// The most values that all aliases of a file may stand for. A complete configuration has under 1,000.
    static let maximumAliasedCount = 100_000
    /// The most bytes of those values. Declarations that fill a file several times over still fit.
    static let maximumAliasedBytes: Int = 8 << 20
    /// The deepest setting is at level 5. The levels that an alias stands for count too.
    static let maximumDepth = 64
    private static let standardTags = "tag:yaml.org,2002:"

    private struct Event {
        var type: yaml_event_type_t
        var line: Int
        var anchor: String?
        var tag: String?
        var text = ""
        var isPlain = false
    }

    private let source: YAMLSource
    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private var anchors: [String: YAMLNode] = [:]
    private var aliasedCount = 0
    private var aliasedBytes: Int = 0
    /// The keys that merges have copied. Merges within each other copy a key once for each level, without any alias.
    private var mergedCount: Int = 0

    /// The only document that is not empty; `nil` for a text without one.
    static func compose(_ text: String) throws(ConfigurationFault) -> YAMLNode? {
        let source = try YAMLSource(text)
        let bytes = source.bytes
        // The parser keeps pointers to itself and to its input.
        let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
        let input = UnsafeMutablePointer<UInt8>.allocate(capacity: bytes.count + 1)
        defer {
            parser.deallocate()
            input.deallocate()
        }
        input.initialize(from: bytes, count: bytes.count)
        guard yaml_parser_initialize(parser) == 1 else { throw ConfigurationFault(location: "", message: noMemory) }
        defer { yaml_parser_delete(parser) }
        yaml_parser_set_input_string(parser, input, bytes.count)
        var document = Self(source: source, parser: parser)
        return try document.root()
    }

    private static let noMemory = "there is no memory to read the file"

    private mutating func root() throws(ConfigurationFault) -> YAMLNode? {
        var root: YAMLNode?
        while true {
            let event = try next()
            if event.type == YAML_STREAM_END_EVENT { return root }
            guard event.type == YAML_DOCUMENT_START_EVENT else { continue }
            let node = try node(from: try next(), depth: 1)
            if node.isAbsent, node.flaw == nil { continue }
            guard root == nil else { throw fault(event.line, "expected one document, found another after ---") }
            root = node
        }
    }

    private mutating func node(from event: Event, depth: Int) throws(ConfigurationFault) -> YAMLNode {
        let aliased: YAMLNode? = event.type == YAML_ALIAS_EVENT ? try alias(event) : nil
        guard depth + (aliased?.extent.depth ?? 0) <= Self.maximumDepth else {
            throw fault(event.line, "expected at most \(Self.maximumDepth) levels of nesting, found more")
        }
        if let aliased { return aliased }
        let content: YAMLNode.Content
        var flaw: String?
        if event.type == YAML_SCALAR_EVENT {
            content = .scalar(event.text, isPlain: event.isPlain && event.tag != Self.standardTags + "str")
            flaw = YAMLSource.flaw(of: event.text, isPlain: event.isPlain)
        } else {
            var children: [YAMLNode] = []
            while true {
                let child = try next()
                if child.type == YAML_SEQUENCE_END_EVENT || child.type == YAML_MAPPING_END_EVENT { break }
                children.append(try node(from: child, depth: depth + 1))
            }
            content = event.type == YAML_SEQUENCE_START_EVENT ? .list(children) : .mapping(try entries(children))
        }
        // Other programs give tags such as !secret or !include a meaning.
        if let tag = event.tag, tag != "!", !tag.hasPrefix(Self.standardTags) {
            flaw = "expected a value, found a tag (a word that begins with !); ${NAME} reads the environment"
        }
        let node = YAMLNode(content, line: event.line, flaw: flaw)
        if let anchor = event.anchor { anchors[anchor] = node }
        return node
    }

    private mutating func alias(_ event: Event) throws(ConfigurationFault) -> YAMLNode {
        guard let node = event.anchor.flatMap({ anchors[$0] }) else {
            throw fault(event.line, "expected an anchor (&name) above this alias (*name), found none")
        }
        node.isAliased = true
        aliasedCount += node.extent.count
        aliasedBytes += node.extent.bytes
        guard aliasedCount <= Self.maximumAliasedCount else {
            throw fault(event.line, "expected aliases for at most \(Self.maximumAliasedCount) values, found more")
        }
        guard aliasedBytes <= Self.maximumAliasedBytes else {
            throw fault(event.line, "expected aliases for at most \(Self.maximumAliasedBytes) bytes, found more")
        }
        return node
    }

    /// Pairs keys and values, and resolves `<<` (yaml.org/type/merge): the mapping's own keys win, then the earlier of
    /// the merged mappings.
    private mutating func entries(_ children: [YAMLNode]) throws(ConfigurationFault) -> [YAMLNode.Entry] {
        var entries: [YAMLNode.Entry] = []
        var merged: [YAMLNode]?
        for index in stride(from: 1, to: children.count, by: 2) {
            let (key, value) = (children[index - 1], children[index])
            guard case .scalar("<<", isPlain: true) = key.content else {
                entries.append((key, value))
                continue
            }
            guard merged == nil else { throw fault(key.line, "expected << once, found it again; write <<: [*a, *b]") }
            merged = if case .list(let elements) = value.content { elements } else { [value] }
        }
        guard let merged else { return entries }
        var names = Set(entries.map(\.key.text))
        for node in merged {
            if let flaw = node.flaw { throw fault(node.line, flaw) }
            guard case .mapping(let more) = node.content else {
                throw fault(node.line, "expected a mapping to merge with <<, found \(node.kind)")
            }
            mergedCount += more.count
            guard mergedCount <= Self.maximumAliasedCount else {
                throw fault(node.line, "expected merges (<<) of at most \(Self.maximumAliasedCount) keys, found more")
            }
            entries += more.filter { !names.contains($0.key.text) }
            names.formUnion(more.map(\.key.text))
        }
        return entries
    }

    private func next() throws(ConfigurationFault) -> Event {
        func string(_ pointer: UnsafeMutablePointer<UInt8>?) -> String? { pointer.map { String(cString: $0) } }
        var raw = yaml_event_t()
        guard yaml_parser_parse(parser, &raw) == 1 else {
            guard parser.pointee.error != YAML_READER_ERROR else {
                throw source.fault(atOffset: parser.pointee.problem_offset)
            }
            let mark = parser.pointee.problem_mark
            let problem = parser.pointee.problem.map { String(cString: $0) } ?? Self.noMemory
            throw source.fault(problem, line: mark.line + 1, column: mark.column)
        }
        defer { yaml_event_delete(&raw) }
        var event = Event(type: raw.type, line: raw.start_mark.line + 1)
        switch raw.type {
        case YAML_ALIAS_EVENT: event.anchor = string(raw.data.alias.anchor)
        case YAML_SEQUENCE_START_EVENT:
            (event.anchor, event.tag) = (string(raw.data.sequence_start.anchor), string(raw.data.sequence_start.tag))
        case YAML_MAPPING_START_EVENT:
            (event.anchor, event.tag) = (string(raw.data.mapping_start.anchor), string(raw.data.mapping_start.tag))
        case YAML_SCALAR_EVENT:
            let scalar = raw.data.scalar
            (event.anchor, event.tag) = (string(scalar.anchor), string(scalar.tag))
            let bytes = UnsafeBufferPointer<UInt8>(start: scalar.value, count: scalar.length)
            event.text = YAMLSource.unmasked(String(decoding: bytes, as: UTF8.self))
            event.isPlain = scalar.style == YAML_PLAIN_SCALAR_STYLE
        default: break
        }
        return event
    }

    private func fault(_ line: Int, _ message: String) -> ConfigurationFault {
        ConfigurationFault(location: "", line: line, message: message)
    }
}
