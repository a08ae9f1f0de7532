package import APIValues
internal import NodeConfiguration
package import Runtime

extension AccessTokenFile {
    /// Reads the file that the setting or option `key` names. Blocks.
    package static func read(
        _ path: String, key: String, from files: CredentialFiles = CredentialFiles()
    ) throws(UnusableFile) -> (tokens: [AccessToken], isReadableByAll: Bool) {
        let file = try files.read(path, key: key, maximumBytes: maximumBytes)
        do {
            return (try parse(file.bytes), file.isReadableByAll)
        } catch {
            throw UnusableFile(key: key, path: path, reason: error.description)
        }
    }
}
