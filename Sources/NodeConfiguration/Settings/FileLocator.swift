package import ACSRuntime
internal import Foundation
internal import Glibc

/// Finds the files that a node reads. A relative path leads from the working directory or from the folder of the
/// configuration, whichever has the file. Two different files are a fault, since the operator may have edited
/// either. Ask before each read, since files come and go.
package struct FileLocator: Sendable, Equatable {
    /// Each is empty, or ends with a slash.
    private let configurationFolder: String
    private let workingFolder: String

    /// - Parameter workingDirectory: that of the node, if the node is another process.
    package init(configuration: String? = nil, workingDirectory: String? = nil) {
        let path: String = Environment.expandingHome(in: configuration ?? "")
        configurationFolder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        workingFolder = workingDirectory.map { $0 + "/" } ?? ""
    }

    /// The file that the setting `key` means. That in the working directory if neither place has the file. Blocks.
    package func locate(_ path: String, key: String) throws(UnusableFile) -> String {
        let found: [String] = places(of: path)
        guard found.count == 2 else { return found[0] }
        let both: [[UInt8]?] = contents(of: path)
        if both[0] != nil, both[0] == both[1] { return found[0] }
        let whole: [String] = found.map { URL(fileURLWithPath: $0).path }
        throw UnusableFile(
            key: key, path: whole[0], reason: "\(whole[1]) is another file of that name; remove one of them")
    }

    /// One path, or two if each place has a file of its own. The one beside the configuration is first. Opens nothing. Blocks.
    package func places(of path: String) -> [String] {
        guard !path.hasPrefix("/"), path != "-" else { return [path] }
        let working: String = workingFolder + path
        let beside: String = configurationFolder + path
        guard status(of: beside) != nil, !Self.isSameFile(working, beside) else { return [working] }
        return status(of: working) == nil ? [beside] : [beside, working]
    }

    /// What each of the `places` holds; `nil` for a pipe or an unreadable file. Blocks.
    package func contents(of path: String) -> [[UInt8]?] {
        places(of: path).map { place -> [UInt8]? in
            guard !ConfigurationFile.isPipe(place) else { return nil }
            return try? SmallFile(place, maximumBytes: ConfigurationFile.maximumBytes).bytes
        }
    }

    /// Whether a reader would wait for a writer, and take the content away. Blocks.
    func isNamedPipe(_ path: String?) -> Bool {
        guard let path else { return false }
        return (status(of: places(of: path)[0])?.st_mode ?? 0) & S_IFMT == S_IFIFO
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
