import Testing
import TransportKit

@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Documents of the settings")
struct SettingsDocumentTests {
    private let table = SettingsTable(transports)

    @Test("configs/reference.yaml has every setting with its default and its explanation")
    func reference() throws {
        var text = """
            # Every setting with its default. All are optional; unknown keys are errors. Flags override the file.
            # A key without a value, or with null, is not given. The settings that keep others out need an explicit null: there an
            # empty value is an error. Seconds may also be written 500ms, 1m30s or 7d. ${NAME} and ${NAME:-default} in a value come
            # from the environment.

            """
        var path: [Substring] = []
        for setting in table.settings {
            let parts = setting.key.split(separator: ".")
            // The older section of a transport has the same meaning as another setting.
            let isOlder = transports.plugins.contains {
                $0.olderSection.map { setting.key.hasPrefix("node.\($0).") } ?? false
            }
            let section = Array(parts.dropLast())
            let common = zip(path, section).prefix { $0 == $1 }.count
            if section.count > common && section.count <= 2 || parts.count <= 2 { text += "\n" }
            for depth in common..<section.count where !isOlder {
                let indent = String(repeating: "  ", count: depth)
                let key = section[...depth].joined(separator: ".")
                let help = SettingsTable.sections.first { $0.key == key }?.help
                text += help.map { comment($0, indent) } ?? ""
                text += "\(indent)\(section[depth]):\n"
            }
            let indent = String(repeating: "  ", count: isOlder ? common : section.count)
            text += comment(setting.help, indent)
            if isOlder {
                text += "\(indent)# \(section.last ?? ""):\n\(indent)#   \(parts.last ?? ""): \"127.0.0.1:7946\"\n"
            } else {
                path = section
                text += "\(indent)\(parts.last ?? ""):\(setting.standard.isEmpty ? "" : " ")\(setting.standard)\n"
            }
        }
        try GeneratedDocument(path: "configs/reference.yaml", isWhole: true).check(text)
    }

    /// The text in lines of at most 120 columns.
    private func comment(_ text: String, _ indent: String) -> String {
        var lines: [String] = []
        var line = "\(indent)#"
        for word in text.split(separator: " ") {
            if line.utf8.count + word.utf8.count >= 120 {
                lines.append(line)
                line = "\(indent)#"
            }
            line += " \(word)"
        }
        return (lines + [line]).joined(separator: "\n") + "\n"
    }
}
