internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore

/// The declarations in a backup or a YAML file, and what a configuration needs besides them.
struct CarriedDeclarations {
    /// A whole document for `collections_file`.
    let yaml: String
    /// Collections and views.
    private var all: [CollectionDeclaration] = []
    private(set) var warnings: [String] = []

    /// `nil` unless a node has written the file. Throws if it has collections, but not their declarations.
    init?(_ path: String) throws {
        guard path != "-", try ForeignDatabase(path)?.isOfNode == true else { return nil }
        let file = try FileCollections(path)
        guard file.label?.declarations != nil || file.isEmpty else { throw CommandFailure(file.refusal(of: path)) }
        yaml = file.label?.declarations ?? CollectionsFile(collections: [], views: []).text
        do {
            let read = try CollectionsFile(text: yaml)
            all = read.collections + read.views
        } catch {
            // A later release may have further keys.
            warnings.append("Warning: this release cannot use these declarations as they are:\n\(error)")
        }
        if yaml.utf8.count > CollectionsFile.maximumBytes {
            warnings.append(
                "Warning: a node reads at most \(CollectionsFile.maximumBytes) bytes. Replace repeated parts with YAML aliases."
            )
        }
        if let warning = file.warning { warnings.append(warning) }
    }

    /// Takes a file as `collections_file` does, with its comments.
    init(yamlFile path: String) throws {
        yaml = try UnusableFile.read(path, key: "--from", maximumBytes: CollectionsFile.maximumBytes).validText(
            path: path)
        guard !yaml.allSatisfy(\.isWhitespace) else { throw CommandFailure("\(path) is empty") }
        do {
            let read = try CollectionsFile(text: yaml)
            all = read.collections + read.views
        } catch { throw CommandFailure("\(path) has no valid declarations:\n\(error)") }
    }

    var isEmpty: Bool { all.isEmpty }

    /// The roles that need tokens, or a claim in JWTs.
    var roles: [String] {
        let names: [String] = all.flatMap { $0.namedRoles.subtracting($0.rolesOfUsers) }
        return Set(names).sorted()
    }

    var needsJWT: Bool { all.contains { !$0.rolesOfUsers.isEmpty } }

    /// Sentences for the operator.
    var notes: [String] {
        func list(_ names: [String]) -> String { Set(names).sorted().joined(separator: ", ") }
        let unguarded: [String] = ["the todos"] + all.filter(\.readers.followsServer).map(\.name)
        var lines: [String] = [
            "A backup has no API tokens, cluster key or other settings. The configuration needs:",
            "- node.http.token or tokens_file, or anybody may use \(unguarded.joined(separator: ", "))",
        ]
        if !roles.isEmpty { lines.append("- node.http.roles, or node.http.jwt.roles_claim, for \(list(roles))") }
        if needsJWT {
            let claims: String = list(["sub"] + all.compactMap { $0.team?.claim })
            lines.append("- node.http.jwt, whose JWTs give each user the former values of \(claims)")
        }
        return lines + warnings
    }
}

extension CollectionDeclaration {
    /// The named roles that a JWT gives. Without an owner field, `owner` is a role like any other.
    fileprivate var rolesOfUsers: Set<String> {
        namedRoles.filter { isRoleOfStrangers($0) && ($0 != Access.owner || owner != nil) }
    }
}

extension FileCollections {
    var isEmpty: Bool { tables.isEmpty && undeclared.isEmpty }

    /// For a backup that carries declarations, but not those of all its records.
    var warning: String? {
        guard let text = label?.declarations, !undeclared.isEmpty else { return nil }
        // A declared collection has no table while that is being rebuilt.
        let declared: [String] = (try? CollectionsFile(text: text))?.collections.map(\.name) ?? []
        let names: String = undeclared.filter { !declared.contains($0) }.joined(separator: ", ")
        guard !names.isEmpty else { return nil }
        return "Warning: the backup has records of \(names), but its node did not declare them. "
            + "Take these declarations from an earlier backup, or from another node."
    }

    fileprivate func refusal(of path: String) -> String {
        let kind: String =
            label == nil ? "a node's database, and only a backup carries" : "a backup of 0.5.0 or earlier, without"
        var lines: [String] = [
            "\(path) is \(kind) declarations. Take them from the configuration of its node.",
            "If that is lost, write them anew. The file does not tell access, owner, team, key, limits, history, ttl, "
                + "write_concern, the rules of fields, or views.",
            "Without access, the API token of node.http.token opens a collection. Without history, the first start removes its history.",
        ]
        lines += tables.map { "- " + CollectionsFile.outline(of: $0) }
        lines += undeclared.map { "- \($0) has records, and was not declared" }
        return lines.joined(separator: "\n")
    }
}
