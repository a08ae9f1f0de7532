internal import ACSCommands
internal import ACSNodeConfiguration
internal import ArgumentParser

/// The flags of all settings in the table of settings.
///
/// The argument parser finds flags by reflection, and reads their values through a decoder. Usually property wrappers
/// provide both. This type provides them by hand, since the table depends on the transports of the program.
struct SettingFlags: ParsableArguments {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    /// The given flags, by name without dashes. Commas join the values of a repeated flag for a list.
    private(set) var values: [String: String] = [:]

    private static var settings: [(name: String, setting: Setting)] {
        SettingsTable(.current).settings.compactMap { setting in setting.flag.map { ($0, setting) } }
    }

    init() {}

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: Key.self)
        for (name, setting) in Self.settings {
            let key = Key(stringValue: name)
            if setting.list != nil {
                let items = try container.decode(Option<[String]>.self, forKey: key).wrappedValue
                values[name] = items.isEmpty ? nil : items.joined(separator: ",")
            } else {
                values[name] = try container.decode(Option<String?>.self, forKey: key).wrappedValue
            }
        }
    }
}

extension SettingFlags: CustomReflectable {
    var customMirror: Mirror {
        Mirror(self, children: Self.settings.map { ($0.name, Self.option($0.name, $0.setting)) })
    }

    private static func option(_ name: String, _ setting: Setting) -> Any {
        let names = CommandLineNames.both(name)
        guard setting.list != nil else {
            return Option<String?>(name: names, help: ArgumentHelp("\(setting.flagHelp)", valueName: setting.rule.noun))
        }
        let help = "\(setting.flagHelp) Separate them by commas, or repeat the flag."
        return Option<[String]>(wrappedValue: [], name: names, help: ArgumentHelp(help, valueName: setting.rule.noun))
    }
}
