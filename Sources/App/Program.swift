internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import Glibc
public import TransportKit

/// Runs the command line, and ends the process. The exit status is 0 after success, 2 for wrong arguments or a wrong
/// configuration, and 1 for any other failure.
///
/// - Parameter transports: at least one, the default first. Kinds and names of options must be unique.
public func runProgram(transports: [TransportPlugin]) async -> Never {
    do { try LabProgram.startIfNeeded() } catch { RootCommand.Exit(status: 1, text: "\(error)\n").end() }
    await runProgram(transports: transports, lab: .placeholders)
}

package func runProgram(transports: [TransportPlugin], lab: LabProgram.Commands) async -> Never {
    // Only the owner may read the files that a command creates, above all databases and their copies.
    umask(0o077)
    Allocator.releaseLargeBuffers()
    SQLiteProcess.skipMemoryStatistics()
    await LabProgram.$commands.withValue(lab) {
        await TransportRegistry.with(transports) { await RootCommand.run(nil) }
    }.end()
}
