/// One fault of the configuration.
package struct ConfigurationFault: Error, Equatable, CustomStringConvertible {
    /// The place of the value, such as `node.http.port` or `-port`. Empty for a fault of the whole file.
    var location: String
    /// The line in the file, from 1.
    var line: Int?
    /// What was expected and what was found.
    var message: String

    /// Stands for the line of a value that a program gives in code.
    static let lineInCode: Int = 0

    /// The place and the message, in one line.
    package var description: String {
        let shown: Int? = line == Self.lineInCode ? nil : line
        let place = shown.map { location.isEmpty ? "line \($0)" : "\(location) (line \($0))" } ?? location
        return place.isEmpty ? message : "\(place): \(message)"
    }

    /// Prepares a text from the configuration for a message: short, on one line, in quotes.
    static func quoted(_ text: String) -> String { "\"\(shortened(text))\"" }

    /// The same without the quotes. Characters that cannot be seen are written as escapes.
    static func shortened(_ text: String) -> String {
        let limit = 60
        var shown = ""
        for scalar in text.unicodeScalars.prefix(limit) {
            let isHidden = scalar.properties.generalCategory == .control || scalar.isInvisible
            shown += isHidden ? "\\u{\(String(scalar.value, radix: 16))}" : String(scalar)
        }
        return shown + (text.unicodeScalars.count > limit ? "…" : "")
    }
}

/// All faults of the file and the flags together. Nothing was opened for writing or created.
package struct ConfigurationError: Error, Equatable, CustomStringConvertible {
    /// The path of the configuration file; `nil`: there is none.
    var path: String?
    var faults: [ConfigurationFault]

    static let maximumShownCount = 20

    /// One line for each of the first faults, and one with the number of all if there are more.
    package var description: String {
        var lines = faults.prefix(Self.maximumShownCount).map { fault in
            guard let path, !fault.location.hasPrefix("-"), fault.line != ConfigurationFault.lineInCode else {
                return fault.description
            }
            return "\(path): \(fault)"
        }
        if faults.count > lines.count { lines.append("These are the first \(lines.count) of \(faults.count) faults.") }
        return lines.joined(separator: "\n")
    }
}
