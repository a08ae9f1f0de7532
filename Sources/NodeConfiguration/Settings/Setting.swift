internal import Foundation

/// One setting of a node: its key in the file, its flag, its rule, its default and its explanation.
///
/// `Settings` has the default as a value too. A test reads the reference file, which is made from this table, and
/// compares.
///
/// The reader, the flags, the error messages, `-h` and `configs/reference.yaml` follow from
/// the table of settings: see `SettingsTable`.
package struct Setting: Sendable {
    /// Puts one value into the draft.
    package typealias Assignment = @Sendable (inout SettingsDraft) -> Void

    /// The bound and the handling of a setting with several values.
    package struct List: Sendable {
        let maximum: Int
        /// The end of the message "a list of up to 256 …".
        let noun: String
        /// Whether one text may hold several values.
        let splitsTexts: Bool
        /// Sets an empty list.
        let clear: Assignment

        /// The values in one text, as a flag or a variable has them: between commas or blanks. A text without any is
        /// its own only item, which the rule refuses.
        func items(in text: String) -> [String] {
            guard splitsTexts else { return [text] }
            let items = text.split { $0 == "," || $0.isWhitespace }.map(String.init)
            return items.isEmpty ? [text] : items
        }

        func refusal(found: String) -> String { "expected a list of up to \(maximum) \(noun), found \(found)" }
    }

    /// The place in the file, such as `node.http.port`.
    let key: String
    /// Without dashes; `nil`: only the file can have the setting.
    package let flag: String?
    /// The default as the file would write it: `8080`, `"::"`; empty: no value.
    let standard: String
    /// For people. The first sentence is the help text of the flag.
    let help: String
    /// `nil`: the setting has a single value.
    package let list: List?
    /// The values that the setting accepts.
    package let rule: ValueRule<Assignment>

    /// Puts the value of a text into the draft. Returns `false` if the rule does not accept the text.
    func accept(_ text: String, _ draft: inout SettingsDraft) -> Bool {
        guard let assign = rule.read(text) else { return false }
        assign(&draft)
        return true
    }
}

extension Setting {
    /// - Parameter set: puts the value into the draft.
    init<Value: Sendable>(
        _ key: String, flag: String? = nil, _ rule: ValueRule<Value>, default standard: String = "", _ help: String,
        set: @escaping @Sendable (inout SettingsDraft, Value) -> Void
    ) {
        self.init(
            key: key, flag: flag, standard: standard, help: help, list: nil,
            rule: rule.map { value in { set(&$0, value) } })
    }

    /// A list of up to `maximum` values.
    static func list<Value: Sendable>(
        _ key: String, flag: String? = nil, upTo maximum: Int, _ noun: String, _ rule: ValueRule<Value>,
        splitsTexts: Bool = true, _ help: String, _ path: any WritableKeyPath<SettingsDraft, [Value]?> & Sendable
    ) -> Self {
        Setting(
            key: key, flag: flag, standard: rule.isGuard ? "null" : "", help: help,
            list: List(maximum: maximum, noun: noun, splitsTexts: splitsTexts) { $0[keyPath: path] = [] },
            rule: rule.map { value in { $0[keyPath: path] = ($0[keyPath: path] ?? []) + [value] } })
    }
}

extension Setting {
    /// One or two sentences for `-h`: the first one of `help`, and the one that states the default.
    package var flagHelp: String {
        let sentences = (help + " ").components(separatedBy: ". ").filter { !$0.isEmpty }.map {
            $0.hasSuffix(" ") ? "\($0.dropLast())." : "\($0)."
        }
        let standard = sentences.dropFirst().first { $0.hasPrefix("Default") || $0.hasPrefix("(default") }
        return [sentences[0], standard ?? (self.standard.isEmpty ? nil : "Default: \(self.standard).")]
            .compactMap(\.self).joined(separator: " ")
    }
}
