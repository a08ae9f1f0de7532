internal import Foundation

/// One setting of a node: its key in the file, its flag, its rule, its default and its explanation.
///
/// `Settings` has the default as a value too. A test reads the reference file, which is made from this table, and
/// compares.
///
/// The reader, the flags, the error messages, `-h`, `configs/reference.yaml` and `docs/configuration.md` follow from
/// the table of settings: see `SettingsTable`.
struct Setting: Sendable {
    /// The file has one text for the setting, or a list of texts.
    enum Form: Sendable {
        case single
        case list(List)
    }

    struct List: Sendable {
        let maximum: Int
        /// The end of the message "a list of up to 256 …".
        let noun: String
        /// Sets an empty list.
        let clear: @Sendable (inout SettingsDraft) -> Void

        /// The values in one text, as a flag or a variable has them: between commas or blanks. A text without any is
        /// its own only item, which the rule refuses.
        static func items(in text: String) -> [String] {
            let items = text.split { $0 == "," || $0.isWhitespace }.map(String.init)
            return items.isEmpty ? [text] : items
        }

        func refusal(found: String) -> String { "expected a list of up to \(maximum) \(noun), found \(found)" }
    }

    /// The place in the file, such as `node.http.port`.
    let key: String
    /// Without dashes; `nil`: only the file can have the setting.
    let flag: String?
    /// The default as the file would write it: `8080`, `"::"`; empty: no value.
    let standard: String
    /// For people. The first sentence is the help text of the flag.
    let help: String
    let form: Form
    let rule: Rule
    /// Puts the value of a text into the draft. Returns `false` if the rule does not accept the text.
    let accept: @Sendable (String, inout SettingsDraft) -> Bool

    /// The part of a `ValueRule` that does not depend on the type of the value.
    struct Rule: Sendable {
        let expectation: String
        let noun: String
        let isSecret: Bool
        let isSecretsPath: Bool
        let isEmptyAbsent: Bool
        let isGuard: Bool
        let refusal: @Sendable (String) -> String

        init(_ rule: ValueRule<some Sendable>) {
            (expectation, noun) = (rule.expectation, rule.noun)
            (isSecret, isEmptyAbsent, isGuard) = (rule.isSecret, rule.isEmptyAbsent, rule.isGuard)
            isSecretsPath = rule.isSecretsPath
            refusal = rule.refusal
        }
    }
}

extension Setting {
    /// - Parameter set: puts the value into the draft.
    init<Value: Sendable>(
        _ key: String, flag: String? = nil, _ rule: ValueRule<Value>, default standard: String = "", _ help: String,
        set: @escaping @Sendable (inout SettingsDraft, Value) -> Void
    ) {
        self.init(
            key: key, flag: flag, standard: standard, help: help, form: .single, rule: Rule(rule)
        ) { text, draft in
            guard let value = rule.read(text) else { return false }
            set(&draft, value)
            return true
        }
    }

    /// A list of up to `maximum` values.
    static func list<Value: Sendable>(
        _ key: String, flag: String? = nil, upTo maximum: Int, _ noun: String, _ rule: ValueRule<Value>,
        _ help: String, _ path: any WritableKeyPath<SettingsDraft, [Value]?> & Sendable
    ) -> Self {
        Setting(
            key: key, flag: flag, standard: rule.isGuard ? "null" : "", help: help,
            form: .list(List(maximum: maximum, noun: noun) { $0[keyPath: path] = [] }), rule: Rule(rule)
        ) { text, draft in
            guard let value = rule.read(text) else { return false }
            draft[keyPath: path, default: []].append(value)
            return true
        }
    }
}

extension SettingsDraft {
    fileprivate subscript<Value>(
        keyPath path: WritableKeyPath<Self, [Value]?>, default standard: [Value]
    ) -> [Value] {
        get { self[keyPath: path] ?? standard }
        set { self[keyPath: path] = newValue }
    }
}

extension Setting {
    /// One or two sentences for `-h`: the first one of `help`, and the one that states the default.
    var flagHelp: String {
        let sentences = (help + " ").components(separatedBy: ". ").filter { !$0.isEmpty }.map {
            $0.hasSuffix(" ") ? "\($0.dropLast())." : "\($0)."
        }
        let standard = sentences.dropFirst().first { $0.hasPrefix("Default") || $0.hasPrefix("(default") }
        return [sentences[0], standard ?? (self.standard.isEmpty ? nil : "Default: \(self.standard).")]
            .compactMap(\.self).joined(separator: " ")
    }
}
