package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSRuntime

extension AccessTokenFile {
    /// Reads the file that the option `key` names. Blocks.
    package static func read(_ path: String, key: String) throws(UnusableFile) -> [AccessToken] {
        let file = try UnusableFile.read(path, key: key, maximumBytes: maximumBytes)
        do {
            return try parse(file.bytes)
        } catch {
            throw UnusableFile(key: key, path: path, reason: error.description)
        }
    }
}
