package import ACSNodeConfiguration
internal import ACSRuntime
internal import Logging

extension Logger {
    /// Warns of everything in a valid configuration that its author may not have meant.
    package func noteWarnings(of settings: Settings) {
        for warning in settings.warnings { log(.warning, "Check the configuration", [.reason: warning]) }
        guard let path = settings.exposedFile else { return }
        log(.warning, "Every user of this machine can read the configuration, which holds a secret", [.path: path])
    }

    /// Names the lines that would let refused clients in.
    package func noteCutOffs(of settings: Settings) {
        for each in settings.cutOffs { log(.warning, "Some clients are refused", [.reason: each]) }
    }

    /// Warns if a start would fail for lack of the database's directory. The directory may be made later, so the
    /// configuration is valid. Blocks.
    package func noteMissingDirectory(of settings: Settings) {
        let path = settings.database.path
        guard let slash = path.lastIndex(of: "/"), SmallFile.isMissing(String(path[...slash])) else { return }
        log(.warning, "The directory of node.database.path does not exist: a node would not start", [.path: path])
    }
}
