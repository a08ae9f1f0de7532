internal import ACSAPIValues
internal import ACSStore

extension CollectionsFile {
    /// One line for each difference from `old`, which begins with the name of its collection or view.
    package func changes(from old: CollectionsFile) -> [String] {
        let (before, after): ([CollectionDeclaration], [CollectionDeclaration]) = (
            old.collections + old.views, collections + views
        )
        let changed: [String] = after.flatMap { (new: CollectionDeclaration) -> [String] in
            let former: CollectionDeclaration? = before.first { $0.name == new.name }
            let lines: [String] = former.map(new.changes) ?? new.introduction
            return lines.map { "\(new.name): \($0)" }
        }
        return changed
            + before.filter { each in !after.contains { $0.name == each.name } }.map { "\($0.name): removed" }
    }
}

extension CollectionDeclaration {
    /// For a new collection or view.
    fileprivate var introduction: [String] {
        let holders: String = rights.map { "\($0): \($1)" }.joined(separator: "; ")
        return [
            "a new \(layout.view == nil ? "collection" : "view")",
            readers.followsServer ? "is open to \(Self.clientsOfTodos)" : "gives \(holders)",
        ] + entries.filter { $0.0 == "ttl" }.map { "has the ttl \($0.1)" }
    }

    private static let clientsOfTodos: String = "every client that may use the todos"

    fileprivate func changes(from old: CollectionDeclaration) -> [String] {
        let (before, after): ([(String, String)], [(String, String)]) = (old.parts, parts)
        var lines: [String] = after.compactMap { name, value in
            guard let former = before.first(where: { $0.0 == name })?.1 else { return "adds \(name): \(value)" }
            return former == value ? nil : "changes \(name) from \(former) to \(value)"
        }
        lines += before.filter { each in !after.contains { $0.0 == each.0 } }.map { "removes \($0.0)" }
        return lines.isEmpty && fields != old.fields ? ["changes the order of the fields"] : lines
    }

    /// The values as YAML. Each field and each verb of `access` is a part of its own.
    private var parts: [(String, String)] {
        let content: [(String, String)] =
            layout.view.map { [("sql", $0.sql.yamlScalar)] }
            ?? fields.map { ("the field \($0.name)", CollectionsFile.short($0).yaml) }
        return content + rights + entries.filter { $0.0 != "access" && $0.0 != "view" }
    }

    private var rights: [(String, String)] {
        (layout.view == nil ? Verb.allCases : [.read]).map { verb in
            let holders: String = readers.followsServer ? Self.clientsOfTodos : access(to: verb).json.yaml
            return ("the right to \(verb.rawValue)", holders)
        }
    }

    /// The keys of the declaration besides `fields`, as YAML, unless they have their default.
    var entries: [(String, String)] {
        json.compactMap { key, value in
            switch key {
            case "fields": nil
            case "indexes" where layout.indexes.isEmpty: nil
            case "history_size" where layout.history?.bytes == HistoryLimits.defaultBytes: nil
            case "history", "ttl": (key, CollectionsFile.duration(value.yaml))
            default: (key, value.yaml)
            }
        }
    }
}
