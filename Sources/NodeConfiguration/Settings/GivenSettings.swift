package import ACSAPIValues
internal import ACSStore
internal import Foundation

/// What a program gives in code. It overrides the file, and passes the same checks.
package struct GivenSettings: Sendable {
    /// A text in place of the file.
    package var yaml: String = ""
    /// By keys such as `cluster.name`.
    package var values: [String: JSONValue] = [:]
    /// Declarations by name, with the keys that a file has. Each replaces one of its name in the file, but keeps that
    /// one's `access` unless it has its own.
    package var collections: [String: JSONValue] = [:]
    /// The same for views.
    package var views: [String: JSONValue] = [:]

    /// Gives nothing.
    package init() {}

    /// The document of the file, with `values` in it. No variable is replaced in those.
    func laid(over file: YAMLNode?) -> YAMLNode? {
        values.sorted { $0.key < $1.key }.reduce(file) { root, setting in
            let path: [String] = setting.key.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
            let value: YAMLNode = YAMLNode(setting.value) { $0.replacingOccurrences(of: "${", with: "$${") }
            return Self.put(value, at: path[...], into: root)
        }
    }

    /// The declarations of the file, and these.
    func declarations(besides others: [CollectionDeclaration]) throws(ConfigurationError) -> [CollectionDeclaration] {
        guard !collections.isEmpty else { return others }
        var reader: DeclarationReader = DeclarationReader()
        let own: JSONObject = JSONObject(collections.sorted { $0.key < $1.key }.map { ($0, $1) })
        var given: [CollectionDeclaration] = reader.read(YAMLNode(.object(own)) { $0 })
        for index in given.indices {
            guard let replaced = others.first(where: { $0.name == given[index].name }) else { continue }
            do { try given[index].inheritRights(of: replaced) } catch { throw ConfigurationError(faults: [error]) }
        }
        let all: [CollectionDeclaration] = others.filter { collections[$0.name] == nil } + given
        guard reader.faults.isEmpty else { throw ConfigurationError(faults: reader.faults) }
        guard all.count <= CollectionDeclaration.maximumCount else {
            let message: String = "expected at most \(CollectionDeclaration.maximumCount), found \(all.count)"
            throw ConfigurationError(faults: [ConfigurationFault(location: "collections", message: message)])
        }
        return all
    }

    /// The views of the file, and these.
    func views(besides others: [ViewSource]) throws(ConfigurationError) -> [ViewSource] {
        var reader: DeclarationReader = DeclarationReader()
        reader.read(views: YAMLNode(.object(JSONObject(views.sorted { $0.key < $1.key }.map { ($0, $1) }))) { $0 })
        guard reader.faults.isEmpty else { throw ConfigurationError(faults: reader.faults) }
        let given: [ViewSource] = reader.views.map { view in
            guard view.readers == nil, let replaced = others.first(where: { $0.name == view.name }) else { return view }
            return ViewSource(
                name: view.name, sql: view.sql, line: view.line, readers: replaced.readers,
                owner: view.owner ?? replaced.owner, team: view.team ?? replaced.team)
        }
        return others.filter { views[$0.name] == nil } + given
    }

    private static func put(_ value: YAMLNode, at path: ArraySlice<String>, into node: YAMLNode?) -> YAMLNode {
        guard let name = path.first else { return value }
        var entries: [YAMLNode.Entry] = []
        if case .mapping(let all)? = node?.content {
            entries = all
        } else if let node, !node.isAbsent {
            // `transport: NAME` is short for a mapping. The reader refuses any other value in place of one.
            guard TransportRegistry.commonKeys.contains(name) else { return node }
            entries = [(YAMLNode(.string("kind")) { $0 }, node)]
        }
        let inner: YAMLNode = put(value, at: path.dropFirst(), into: node?[name])
        entries = entries.filter { $0.key.text != name } + [(YAMLNode(.string(name)) { $0 }, inner)]
        return YAMLNode(.mapping(entries), line: node?.line ?? ConfigurationFault.lineInCode, flaw: node?.flaw)
    }
}

extension YAMLNode {
    fileprivate convenience init(_ value: JSONValue, escape: (String) -> String) {
        let content: Content =
            switch value {
            case .null: .scalar("null", isPlain: true)
            case .boolean(let value): .scalar(String(value), isPlain: true)
            case .number(let text): .scalar(text, isPlain: true)
            case .string(let text): .scalar(escape(text), isPlain: false)
            case .array(let values): .list(values.map { YAMLNode($0, escape: escape) })
            case .object(let object):
                .mapping(object.pairs.map { (YAMLNode(.string($0.name)) { $0 }, YAMLNode($0.value, escape: escape)) })
            }
        self.init(content, line: ConfigurationFault.lineInCode, flaw: nil)
    }
}
