/// A file of the configuration that cannot be used. The description is one sentence for the operator, and shows nothing
/// of the file's content.
package struct UnusableFile: Error, Equatable, CustomStringConvertible {
    /// The setting that names the file, such as `node.http.tls.cert`.
    var key: String
    package var path: String
    package var reason: String

    /// Names the setting, the path and the reason.
    package var description: String { "\(key): cannot use \(path): \(reason)" }

    /// `reason` is a clause, such as `it is damaged`.
    package init(key: String, path: String, reason: String) { (self.key, self.path, self.reason) = (key, path, reason) }

    /// Reads the file that the setting `key` names. Blocks.
    package static func read(_ path: String, key: String, maximumBytes: Int) throws(Self) -> SmallFile {
        do throws(SmallFile.Failure) {
            return try SmallFile(path, maximumBytes: maximumBytes)
        } catch {
            throw Self(key: key, path: path, reason: error.description)
        }
    }
}
