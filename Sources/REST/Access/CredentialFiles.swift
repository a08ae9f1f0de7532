package import ACSNodeConfiguration
package import ACSRuntime
internal import AutoClusterSyncNode
package import Logging

/// Reads the files of tokens and TLS, at the start and at each reload.
///
/// A pipe gives its content once. That content stays in use until the pipe has new content, so a renewed certificate
/// can be reloaded while its key came through a pipe.
package struct CredentialFiles: Sendable {
    /// How long a pipe that was read before may take. A node that is told to stop waits for its reload.
    static let rereadTimeout: Duration = .seconds(1)

    private let pipes = LockedBox<[String: SmallFile]>([:])
    package let locator: FileLocator
    private let logger: Logger?

    /// `logger` learns of pipes without new content.
    package init(locator: FileLocator = FileLocator(), logger: Logger? = nil) {
        self.locator = locator
        self.logger = logger
    }

    /// Reads the file that the setting or option `key` names. Blocks. Calls must not overlap.
    package func read(_ path: String, key: String, maximumBytes: Int) throws(UnusableFile) -> SmallFile {
        let earlier = pipes.value[path]
        do throws(SmallFile.Failure) {
            let timeout = earlier == nil ? SmallFile.pipeTimeout : Self.rereadTimeout
            let file = try SmallFile(path, maximumBytes: maximumBytes, timeout: timeout)
            pipes.value[path] = file.isPipe ? file : nil
            return file
        } catch {
            guard error.isEmptyPipe, let earlier else {
                throw UnusableFile(key: key, path: path, reason: error.description)
            }
            logger?.log(.warning, "The pipe of \(key) has nothing new: its content stays in use", [.path: path])
            return earlier
        }
    }
}
