internal import ACSRuntime
internal import Glibc

/// Reads a configuration file into memory, as a text.
package enum ConfigurationFile {
    static let maximumBytes = 1 << 20

    /// The whole text, and whether every user of the machine may read the file. Opens nothing else, and creates
    /// nothing. Blocks.
    static func read(_ path: String) throws(ConfigurationError) -> (text: String, isReadableByAll: Bool) {
        let file: SmallFile
        do throws(SmallFile.Failure) {
            file = try SmallFile(path, maximumBytes: maximumBytes)
        } catch {
            throw ConfigurationError(path: path, faults: [ConfigurationFault(location: "", message: error.description)])
        }
        return (try file.validText(path: path), file.isReadableByAll)
    }

    /// Whether there is something at this path that is no regular file, and so cannot be read twice.
    package static func isPipe(_ path: String) -> Bool {
        var status: stat = stat()
        return path == "-" || stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
    }

    /// The host name of this machine, cut to the length of a node name; `node` if the machine has no usable name.
    package static func hostName() -> String {
        var buffer = [CChar](repeating: 0, count: 256)
        guard gethostname(&buffer, buffer.count - 1) == 0 else { return "node" }
        let name = String(decoding: buffer.prefix { $0 != 0 }.prefix(128).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return ValueRule<String>.nodeName.parse(name) ?? "node"
    }
}
