internal import Glibc
internal import Logging

/// One event of the log as it is written: time, level, label, `key=value`s, source in brackets, message.
///
/// An event is always one line. A value with a blank, a quote or an equals sign stands in quotes, so no value can pass
/// for a field.
struct LogLine {
    var level: Logger.Level
    var label = "auto-cluster-sync"
    var source = "AutoClusterSync"
    var message: String
    var metadata: Logger.Metadata = [:]

    /// The line with its line break.
    var text: String {
        "\(Self.timestamp("%Y-%m-%dT%H:%M:%S%z")) \(level) \(label):\(fields) [\(source)] \(shownMessage)\n"
    }

    /// The line for this writer. A person at a terminal gets the time of day, the level, the message and the fields.
    func text(for writer: LineWriter) -> String {
        if writer.isJournal { return Journal.marked(text, as: level) }
        guard writer.isTerminal else { return text }
        let padding = String(repeating: " ", count: max(0, "warning".count - level.rawValue.count))
        return
            "\(Self.timestamp("%H:%M:%S")) \(level)\(padding) \(shownMessage)\(metadata.isEmpty ? "" : " ")\(fields)\n"
    }

    private var shownMessage: String { Self.escaped(message, quotes: false) }

    private var fields: String {
        metadata.sorted { $0.key < $1.key }.map { " \(Self.value($0.key))=\(Self.value("\($0.value)"))" }.joined()
    }

    private static func value(_ text: String) -> String {
        let isPlain = text.unicodeScalars.allSatisfy {
            $0 != "=" && $0 != "\"" && $0 != "\\" && !$0.properties.isWhitespace && isShown($0)
        }
        return isPlain && !text.isEmpty ? text : "\"\(escaped(text, quotes: true))\""
    }

    private static func escaped(_ text: String, quotes: Bool) -> String {
        guard !text.unicodeScalars.allSatisfy({ isShown($0) && !(quotes && ($0 == "\"" || $0 == "\\")) }) else {
            return text
        }
        var escaped = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            if quotes, scalar == "\"" || scalar == "\\" {
                escaped += ["\\", scalar]
            } else if isShown(scalar) {
                escaped.append(scalar)
            } else {
                escaped += "\\u{\(String(scalar.value, radix: 16))}".unicodeScalars
            }
        }
        return String(escaped)
    }

    /// Whether the log shows the scalar as it is. It escapes scalars that end a line, move a terminal's cursor, or turn
    /// the direction of the text.
    private static func isShown(_ scalar: Unicode.Scalar) -> Bool {
        if scalar.isASCII { return (0x20...0x7e).contains(scalar.value) }
        switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: return false
        default: return true
        }
    }

    /// The current time in the machine's time zone.
    private static func timestamp(_ format: String) -> String {
        var seconds = time(nil)
        var local = tm()
        guard localtime_r(&seconds, &local) != nil else { return "-" }
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64) { buffer in
            guard let start = buffer.baseAddress else { return "-" }
            let count = strftime(start, buffer.count, format, &local)
            return String(decoding: UnsafeRawBufferPointer(start: start, count: count), as: UTF8.self)
        }
    }
}
