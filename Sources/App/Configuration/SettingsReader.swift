internal import Operations
internal import Yams

/// Reads the text of a configuration file by the table of settings, and collects every fault.
///
/// The reader does not visit anything below an unknown key.
struct SettingsReader {
    private let table: SettingsTable
    private(set) var faults: [ConfigurationFault] = []
    /// The settings that the file gives, with their lines from 1. A key that is `null` is not given.
    private(set) var lines: [String: Int] = [:]
    /// Guards that may stand without a value in this file.
    private var placeholders: Set<String> = []

    init(_ table: SettingsTable) { self.table = table }

    /// An empty file, and one with comments only, gives no settings.
    mutating func read(_ text: String, into draft: inout SettingsDraft) {
        do throws(ConfigurationFault) {
            guard let root = try YAMLDocument.compose(text) else { return }
            placeholders = Self.placeholders(in: root)
            read(root, at: "", into: &draft)
        } catch {
            faults = [error]
        }
    }

    /// The reference file of version 0.1 has these guards without values, and so have its copies. Such a file has both
    /// `token` and `tokens_file`, and neither as `null`. A template for later versions cannot: it would fail with its
    /// variables set too, since the two exclude each other.
    private static func placeholders(in root: Node) -> Set<String> {
        let tokens = ["token", "tokens_file"]
        let http = root["node"]?["http"]
        guard tokens.allSatisfy({ http?[$0].map { $0.isEmpty || !$0.isAbsent } ?? false }) else { return [] }
        return Set((tokens + ["tls.cert", "tls.key", "tls.client_ca"]).map { "node.http.\($0)" })
    }

    private mutating func read(_ node: Node, at path: String, into draft: inout SettingsDraft) {
        if let setting = table.settings.first(where: { $0.key.isSame(as: path) }) {
            switch setting.form {
            case .single: readValue(node, setting, at: path, into: &draft)
            case .list(let maximum, let noun, let clear):
                guard !node.isAbsent || setting.rule.isGuard && node.isEmpty else { return }
                lines[path] = node.mark?.line ?? 0
                let expectation = "a list of up to \(maximum) \(noun)"
                guard case .sequence(let elements) = node else {
                    return fault(node, path, "expected \(expectation), found \(node.kind)")
                }
                guard elements.count <= maximum else {
                    return fault(node, path, "expected \(expectation), found \(elements.count)")
                }
                clear(&draft)
                for (index, element) in elements.enumerated() {
                    let path = "\(path)[\(index)]"
                    if element.isAbsent { fault(element, path, "expected \(setting.rule.expectation), found nothing") }
                    readValue(element, setting, at: path, into: &draft)
                }
            }
        } else if !node.isAbsent {
            readSection(node, at: path, into: &draft)
        }
    }

    /// Unknown and repeated keys are faults.
    private mutating func readSection(_ node: Node, at path: String, into draft: inout SettingsDraft) {
        let prefix = path.isEmpty ? "" : path + "."
        let names = table.names(below: prefix)
        guard case .mapping(let mapping) = node else {
            return fault(node, path, "expected a mapping with \(names.joined(separator: ", ")), found \(node.kind)")
        }
        for (key, node) in mapping {
            guard case .scalar(let scalar) = key else {
                fault(key, path, "expected a name as key, found \(key.kind)")
                continue
            }
            if scalar.string.unicodeScalars.first == YAMLDocument.duplicateMark {
                let name = ConfigurationFault.name(YAMLDocument.unmarked(scalar.string))
                fault(key, prefix + name, "expected once, found again below")
            } else if let known = names.first(where: { $0.isSame(as: scalar.string) }) {
                read(node, at: prefix + known, into: &draft)
            } else {
                let name = ConfigurationFault.name(scalar.string)
                fault(key, prefix + name, "unknown key; expected one of \(names.joined(separator: ", "))")
            }
        }
    }

    private mutating func readValue(
        _ node: Node, _ setting: Setting, at path: String, into draft: inout SettingsDraft
    ) {
        let rule = setting.rule
        if rule.isGuard, node.isEmpty, !(node.isAbsent && placeholders.contains(path)) {
            if !node.isAbsent { lines[path] = node.mark?.line ?? 0 }
            return fault(node, path, "expected \(rule.expectation), or null for none, found nothing")
        }
        guard !node.isAbsent else { return }
        guard case .scalar(let scalar) = node else {
            lines[path] = node.mark?.line ?? 0
            return fault(node, path, "expected \(rule.expectation), found \(node.kind)")
        }
        if scalar.string.isEmpty, rule.isEmptyAbsent { return }
        lines[path] = node.mark?.line ?? 0
        if rule.isNumber, scalar.style != .plain {
            fault(
                node, path, "expected \(rule.expectation), found the text \(ConfigurationFault.quoted(scalar.string))")
        } else if !setting.accept(scalar.string, &draft) {
            fault(node, path, rule.refusal(scalar.string))
        }
    }

    private mutating func fault(_ node: Node, _ path: String, _ message: String) {
        faults.append(ConfigurationFault(location: path, line: node.mark?.line, message: message))
    }
}

extension SettingsTable {
    /// The keys that a section may have: the next parts of all paths that begin with `prefix`, in the order of the
    /// table.
    func names(below prefix: String) -> [String] {
        var names: [String] = []
        for setting in settings where setting.key.hasPrefix(prefix) {
            let name = String(setting.key.dropFirst(prefix.count).prefix { $0 != "." })
            if !names.contains(name) { names.append(name) }
        }
        return names
    }
}

extension Node {
    /// Whether the value is empty or a spelling of `null`. Then the key counts as missing.
    fileprivate var isAbsent: Bool {
        guard case .scalar(let scalar) = self, scalar.style == .plain else { return false }
        return ["", "~", "null", "Null", "NULL"].contains(scalar.string)
    }

    /// Whether there is no text after the key, or none between its quotes.
    fileprivate var isEmpty: Bool {
        guard case .scalar(let scalar) = self else { return false }
        return scalar.string.isEmpty
    }

    fileprivate var kind: String {
        switch self {
        case .scalar(let scalar): scalar.string.isEmpty ? "nothing" : "a single value"
        case .mapping: "a mapping"
        case .sequence: "a list"
        case .alias: "an alias"
        }
    }
}

extension ConfigurationFault {
    /// Prepares a key for a message: short, and on one line.
    fileprivate static func name(_ key: String) -> String { String(quoted(key).dropFirst().dropLast()) }
}
