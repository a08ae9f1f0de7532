internal import ACSAPIValues
internal import ACSRuntime

/// Reads the text of a configuration file by the table of settings, and collects every fault.
///
/// The reader does not visit anything below an unknown key.
struct SettingsReader {
    private let table: SettingsTable
    private let variables: Interpolation.Variables
    private(set) var faults: [ConfigurationFault] = []
    /// The settings that the file gives, with their lines from 1. A key that is `null` is not given.
    private(set) var lines: [String: Int] = [:]
    /// Guards that may stand without a value in this file.
    private var placeholders: Set<String> = []

    init(_ table: SettingsTable, variables: @escaping Interpolation.Variables) {
        self.table = table
        self.variables = variables
    }

    /// An empty file, and one with comments only, gives no settings.
    mutating func read(_ text: String, under given: GivenSettings = GivenSettings(), into draft: inout SettingsDraft) {
        do throws(ConfigurationFault) {
            guard let root = given.laid(over: try YAMLDocument.compose(text)) else { return }
            placeholders = Self.placeholders(in: root)
            read(root, at: "", into: &draft)
            let tokens = ["token", "tokens_file"].compactMap { root["node"]?["http"]?[$0] }
            // A copy of the reference file has both keys as null, which shows no purpose.
            draft.settings.isOpenOnPurpose = tokens.map(\.isAbsent) == [true] && root["node"]?["http"]?["token"] != nil
            if !placeholders.isEmpty, tokens.allSatisfy(\.isAbsent) {
                let message = "empty, like tokens_file, so the node has no API token; write null if that is meant"
                draft.settings.warnings.append(
                    ConfigurationFault(location: "node.http.token", line: tokens.first?.line, message: message))
            }
        } catch {
            faults = [error]
        }
    }

    /// The reference file of version 0.1 has these guards without values, and so have its copies. Such a file has both
    /// `token` and `tokens_file`, and neither as `null`. An unfilled template may look the same, so it gets a warning.
    private static func placeholders(in root: YAMLNode) -> Set<String> {
        let tokens = ["token", "tokens_file"]
        let http = root["node"]?["http"]
        guard tokens.allSatisfy({ http?[$0].map { $0.text == "" || !$0.isAbsent } ?? false }) else { return [] }
        return Set((tokens + ["tls.cert", "tls.key", "tls.client_ca"]).map { "node.http.\($0)" })
    }

    private mutating func read(_ node: YAMLNode, at path: String, into draft: inout SettingsDraft) {
        if path == "collections" {
            var reader = DeclarationReader()
            draft.settings.collections = reader.read(node)
            return faults += reader.faults
        }
        if path == "views" {
            var reader: DeclarationReader = DeclarationReader()
            reader.read(views: node)
            draft.views = reader.views
            return faults += reader.faults
        }
        if path == SettingsTable.rolesKey { return readRoles(node, into: &draft) }
        // `transport: zmq` is short for `transport: {kind: zmq}`.
        let key = path == "node.transport" && node.text != nil ? "node.transport.kind" : path
        guard
            let setting = (table.settings + SettingsTable.roleSettings(at: key)).first(where: { $0.key.isSame(as: key) }
            )
        else {
            return readSection(node, at: path, into: &draft)
        }
        let faultCount = faults.count
        var isGiven = false
        if let list = setting.list {
            isGiven = readList(node, setting, list, at: path, into: &draft)
        } else if let value = value(of: node, setting, at: path) {
            accept([value.text], of: value, node, setting, at: path, into: &draft)
            isGiven = true
        }
        if isGiven || faults.count > faultCount && !node.isAbsent { lines[key] = node.line }
    }

    private mutating func readRoles(_ node: YAMLNode, into draft: inout SettingsDraft) {
        let path = SettingsTable.rolesKey
        guard case .mapping(let entries) = node.content, node.flaw == nil,
            entries.count <= SettingsTable.maximumRoleCount
        else {
            let expectation = "expected a mapping with up to \(SettingsTable.maximumRoleCount) roles"
            if !node.isAbsent { fault(node, path, node.flaw ?? expectation) }
            return
        }
        for (key, value) in entries {
            guard let name = key.text, SettingsTable.isRoleName(name), draft.settings.http.roles[name] == nil else {
                fault(
                    key, path, "expected names of A-Z, a-z, 0-9 and _, with a letter first, each once, and not public")
                continue
            }
            let (faultCount, place) = (faults.count, "\(path).\(name)")
            readSection(value, at: place, into: &draft)
            if faults.count == faultCount,
                SettingsTable.roleSettings(at: place).count(where: { lines[$0.key] != nil }) != 1
            {
                fault(key, place, "expected either token or tokens_file")
            }
        }
    }

    /// Unknown and repeated keys are faults.
    private mutating func readSection(_ node: YAMLNode, at path: String, into draft: inout SettingsDraft) {
        if let flaw = node.flaw { return fault(node, path, flaw) }
        guard !node.isAbsent else { return }
        let prefix = path.isEmpty ? "" : path + "."
        let names = table.names(below: prefix) + (["": ["collections", "views"], "node.http": ["roles"]][path] ?? [])
        let expectation = names.joined(separator: ", ")
        guard case .mapping(let entries) = node.content else {
            let hint = node.text?.contains(":") == true ? Self.colonHint : ""
            return fault(node, path, "expected a mapping with \(expectation), found \(node.kind)\(hint)")
        }
        let lastIndices = Dictionary(entries.enumerated().map { ($1.key.text, $0) }) { $1 }
        for (index, (key, value)) in entries.enumerated() {
            guard let name = key.text else {
                fault(key, path, "expected a name as key, found \(key.kind)")
                continue
            }
            // After a colon without a space the value is part of the key, and it may be a secret.
            let location = prefix + ConfigurationFault.shortened(String(name.prefix { $0 != ":" }))
            if let flaw = key.flaw {
                fault(key, location, flaw)
            } else if lastIndices[name] != index {
                fault(key, location, "expected once, found again below")
            } else if let known = names.first(where: { $0.isSame(as: name) }) {
                read(value, at: prefix + known, into: &draft)
            } else if !path.isEmpty || !value.isTemplate(named: name) {
                fault(key, location, "unknown key; expected one of \(expectation)\(hint(forUnknown: name, value))")
            }
        }
    }

    private static let colonHint = "; a space must follow the colon of a key"

    private func hint(forUnknown name: String, _ value: YAMLNode) -> String {
        if name.contains(":") { return Self.colonHint }
        if name.contains("${") { return "; only values take variables" }
        return value.isAliased ? "; a key at the top that begins with x- may hold anchors" : ""
    }

    /// Reads a list, or a single text in its place. Returns whether the file gives the setting.
    private mutating func readList(
        _ node: YAMLNode, _ setting: Setting, _ list: Setting.List, at path: String, into draft: inout SettingsDraft
    ) -> Bool {
        var elements = [(node: node, path: path)]
        var isGiven = false
        if case .list(let nodes) = node.content, node.flaw == nil {
            elements = nodes.enumerated().map { ($1, "\(path)[\($0)]") }
            isGiven = true
        } else if case .mapping = node.content {
            fault(node, path, list.refusal(found: node.kind))
            return true
        }
        var count = elements.count
        guard count > list.maximum || node.extent.bytes <= Interpolation.maximumBytes else {
            fault(node, path, Interpolation.tooLong.message)
            return true
        }
        var values: [(value: Interpolation, items: [String], node: YAMLNode, path: String)] = []
        for (element, path) in elements where count <= list.maximum {
            if isGiven, element.isAbsent {
                fault(element, path, "expected \(setting.rule.expectation), found nothing")
            } else if let value = value(of: element, setting, at: path) {
                let items = list.items(in: value.text)
                values.append((value, items, element, path))
                count += items.count - 1
            }
        }
        guard count <= list.maximum else {
            fault(node, path, list.refusal(found: "\(count)"))
            return true
        }
        guard isGiven || !values.isEmpty else { return false }
        list.clear(&draft)
        for (value, items, node, path) in values { accept(items, of: value, node, setting, at: path, into: &draft) }
        return true
    }

    /// The text of a scalar with its variables replaced; `nil` if it gives no value, or has a fault.
    private mutating func value(of node: YAMLNode, _ setting: Setting, at path: String) -> Interpolation? {
        let rule = setting.rule
        var message: String?
        defer { if let message { fault(node, path, message) } }
        guard node.flaw == nil, case .scalar(let written, let isPlain) = node.content else {
            message = node.flaw ?? "expected \(rule.expectation), found \(node.kind)"
            return nil
        }
        let value: Interpolation
        do {
            value = try Interpolation(written, variables: variables)
        } catch {
            message = error.message
            return nil
        }
        // Only the file itself can say null, so no variable switches a guard off.
        if isPlain, value.names.isEmpty, YAMLNode.nullSpellings.contains(value.text) { return nil }
        guard value.text.isEmpty else { return value }
        if let name = value.names.first {
            // Compose passes an unset variable on as an empty one, and an empty host would be every interface.
            message = "the environment variable \(name) is empty; set it, or write ${\(name):-default}"
        } else if rule.isGuard, !(node.isAbsent && placeholders.contains(path)) {
            message = "expected \(rule.expectation), or null for none, found nothing"
        } else if written.isEmpty, !isPlain, !rule.isEmptyAbsent {
            return value
        }
        return nil
    }

    /// Puts the `items` of a value into the draft. No message shows the content of a variable.
    private mutating func accept(
        _ items: [String], of value: Interpolation, _ node: YAMLNode, _ setting: Setting, at path: String,
        into draft: inout SettingsDraft
    ) {
        let rule = setting.rule
        let origin = "the value with \(value.names.prefix(3).map { "${\($0)}" }.joined(separator: ", "))"
        let hint = "$NAME and $(NAME) are not replaced; write ${NAME} for an environment variable"
        for item in items {
            if !setting.accept(item, &draft) {
                let refusal =
                    value.names.isEmpty
                    ? rule.refusal(of: item)
                    : "expected \(rule.expectation(for: item)), found \(origin), which is not shown"
                fault(node, path, value.hasOtherSyntax ? "\(refusal); \(hint)" : refusal)
            } else if rule.isSecretsPath, !value.names.isEmpty,
                SmallFile.isMissing(draft.settings.locator.places(of: item.trimmed(of: \.isLineEnd))[0])
            {
                // The variable may hold the secret itself, and the message for a missing file would show it.
                fault(node, path, "expected the path of a file, found \(origin), which names none and is not shown")
            } else if value.hasOtherSyntax {
                draft.settings.warnings.append(ConfigurationFault(location: path, line: node.line, message: hint))
            }
        }
        if rule.isSecret, value.names.isEmpty, node.line != ConfigurationFault.lineInCode { draft.isFileSecret = true }
    }

    private mutating func fault(_ node: YAMLNode, _ path: String, _ message: String) {
        faults.append(ConfigurationFault(location: path, line: node.line, message: message))
    }
}

extension SettingsTable {
    /// The keys that a section may have: the next parts of all paths that begin with `prefix`, in the order of the
    /// table.
    func names(below prefix: String) -> [String] {
        var names: [String] = []
        for setting in settings + Self.roleSettings(at: prefix) where setting.key.hasPrefix(prefix) {
            let name = String(setting.key.dropFirst(prefix.count).prefix { $0 != "." })
            if !names.contains(name) { names.append(name) }
        }
        return names
    }
}
