internal import ACSRuntime
internal import Foundation
internal import Glibc

/// Finds the files that a node reads. A relative path leads from the working directory or from the folder of the
/// configuration, whichever has the file. Ask before each read, since files come and go.
package struct FileLocator: Sendable, Equatable {
    /// The file that a path means now.
    package struct Choice: Sendable {
        /// That in the working directory if neither place has the file.
        package let path: String
        /// Another file, at the place that lost.
        fileprivate var ignored: String?

        /// Names both files, if there are two. `key` is the setting.
        package func warning(for key: String) -> ConfigurationFault? {
            guard let ignored else { return nil }
            let paths: [String] = [path, ignored].map { URL(fileURLWithPath: $0).path }
            return ConfigurationFault(
                location: key, message: "takes \(paths[0]) and ignores \(paths[1]); remove one of them")
        }

        /// Whether a reader would wait for a writer, and take the content away. Blocks.
        var isNamedPipe: Bool { (status(of: path)?.st_mode ?? 0) & S_IFMT == S_IFIFO }

        /// Whether the operator has probably edited the wrong file: the ignored one differs, and is not older. Blocks.
        package var hidesChange: Bool {
            guard let ignored, ![path, ignored].contains(where: ConfigurationFile.isPipe),
                let taken = status(of: path)?.st_ctim, let other = status(of: ignored)?.st_ctim,
                (other.tv_sec, other.tv_nsec) >= (taken.tv_sec, taken.tv_nsec)
            else { return false }
            let contents: [[UInt8]?] = [path, ignored].map {
                try? SmallFile($0, maximumBytes: ConfigurationFile.maximumBytes).bytes
            }
            return contents[0] != contents[1]
        }
    }

    /// Each is empty, or ends with a slash.
    private let configurationFolder: String
    private let workingFolder: String

    /// - Parameter workingDirectory: that of the node, if the node is another process.
    package init(configuration: String? = nil, workingDirectory: String? = nil) {
        let path: String = Environment.expandingHome(in: configuration ?? "")
        configurationFolder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        workingFolder = workingDirectory.map { $0 + "/" } ?? ""
    }

    /// If both places have a file, the working directory wins, unless `prefersConfiguration`. Opens nothing. Blocks.
    package func locate(_ path: String, prefersConfiguration: Bool = false) -> Choice {
        guard !path.hasPrefix("/"), path != "-" else { return Choice(path: path) }
        let working: String = workingFolder + path
        let beside: String = configurationFolder + path
        let found: [String] = (prefersConfiguration ? [beside, working] : [working, beside])
            .filter { status(of: $0) != nil }
        let areTwo: Bool = found.count == 2 && !Self.isSameFile(working, beside)
        return Choice(path: found.first ?? working, ignored: areTwo ? found[1] : nil)
    }

    /// Whether both paths lead to one existing file or directory. Blocks.
    package static func isSameFile(_ path: String, _ other: String) -> Bool {
        guard let first = status(of: path), let second = status(of: other) else { return false }
        return first.st_dev == second.st_dev && first.st_ino == second.st_ino
    }
}

private func status(of path: String) -> stat? {
    var found = stat()
    return stat(path, &found) == 0 ? found : nil
}
