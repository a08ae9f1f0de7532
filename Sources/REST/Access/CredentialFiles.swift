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
    private let hiddenChanges = LockedBox<Set<String>>([])
    /// The file that each setting has meant last.
    private let places = LockedBox<[String: String]>([:])
    private let locator: FileLocator
    private let logger: Logger?

    /// `logger` learns of pipes without new content, and of paths that could mean two files.
    package init(locator: FileLocator = FileLocator(), logger: Logger? = nil) {
        self.locator = locator
        self.logger = logger
    }

    /// The file that the setting `key` means now. Blocks.
    package func locate(_ path: String, key: String) -> String {
        let choice: FileLocator.Choice = locator.locate(path)
        if let warning = choice.warning(for: key)?.description {
            logger?.log(.warning, "Check the configuration", [.reason: warning])
            if choice.hidesChange { hiddenChanges.update { _ = $0.insert(warning) } }
        }
        // A removed file uncovers the one that it has hidden, which may have withdrawn tokens.
        if let former = places.value[key], former != choice.path, !SmallFile.isMissing(choice.path) {
            let change: String = "\(key): takes \(choice.path) instead of \(former)"
            logger?.log(.warning, "Another file is in use now: check its content", [.reason: change])
        }
        places.update { $0[key] = choice.path }
        return choice.path
    }

    /// The warnings of `locate` since the last call for which `FileLocator.Choice.hidesChange` holds.
    package func takeHiddenChanges() -> [String] {
        defer { hiddenChanges.value = [] }
        return hiddenChanges.value.sorted()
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
