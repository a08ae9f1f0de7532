internal import ACSRuntime

extension Settings.HTTP {
    /// The parser may notice an open bracket or quote only some lines later.
    private static let suspectLineCount: Int = 30

    /// The readable part of `node.http`, for a client of a node that runs on while its file has faults. `nil` if the
    /// file cannot be read. Opens no other file. Blocks.
    package static func salvage(from path: String, locator: FileLocator, transports: TransportRegistry)
        -> (http: Self, hasFaults: Bool)?
    {
        guard !ConfigurationFile.isPipe(path), let text = try? ConfigurationFile.read(path).text else { return nil }
        let parsable: String = parsablePart(of: text)
        var draft = SettingsDraft(transports: transports)
        draft.settings.locator = locator
        var reader = SettingsReader(SettingsTable(transports), variables: Environment.content)
        reader.read(parsable, into: &draft)
        return (draft.finished(hostName: "").http, parsable != text || !reader.faults.isEmpty)
    }

    /// The text without the line that breaks its syntax, or else the text before that line.
    private static func parsablePart(of text: String) -> String {
        guard let fault = syntaxFault(in: text) else { return text }
        let lines: [Substring] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let suspects: Range<Int> = lines.indices.prefix(fault.line ?? lines.count).suffix(suspectLineCount)
        for keepsRest in [true, false] {
            for index in suspects.reversed() {
                var kept: [Substring] = lines
                kept.removeSubrange(index..<(keepsRest ? index + 1 : lines.count))
                let part: String = kept.joined(separator: "\n")
                if syntaxFault(in: part) == nil { return part }
            }
        }
        return ""
    }

    private static func syntaxFault(in text: String) -> ConfigurationFault? {
        do throws(ConfigurationFault) { _ = try YAMLDocument.compose(text) } catch { return error }
        return nil
    }
}
