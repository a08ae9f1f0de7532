internal import ArgumentParser
internal import Foundation

/// The file that an option such as `--json` names for the findings of a command.
package struct OutputFile {
    private let path: String
    private let option: String

    /// `nil` without a path. Throws where the file cannot be written, so that a wrong path is reported before the work
    /// starts.
    package init?(_ path: String?, option: String) throws {
        guard let path else { return nil }
        (self.path, self.option) = (path, option)
        guard let file = fopen(path, "a"), fclose(file) == 0 else { throw failure }
    }

    /// Replaces the content of the file by `text`.
    package func write(_ text: String) throws { try write(Data(text.utf8)) }

    /// Replaces the content of the file by `value` as indented JSON with sorted keys.
    package func write(_ value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        try write(try encoder.encode(value) + Data("\n".utf8))
    }

    private func write(_ data: Data) throws {
        do {
            // Not atomically: a device or a symbolic link must not be replaced by a regular file.
            try data.write(to: URL(fileURLWithPath: path))
        } catch {
            throw failure
        }
    }

    private var failure: ValidationError { ValidationError("--\(option): \(path) cannot be written") }
}
