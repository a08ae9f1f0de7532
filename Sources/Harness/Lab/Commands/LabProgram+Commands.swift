internal import ACSSimulationCommands
internal import ArgumentParser
package import AutoClusterSync

extension LabProgram.Commands {
    /// Each needs a placeholder in `App`, by which `auto-cluster-sync` knows its name.
    package static let all = Self(
        simulate: SimulateCommand.self,
        benchmarks: [
            BenchClusterCommand.self, BenchStoreCommand.self, BenchEventsCommand.self, BenchShopCommand.self,
            BenchCompareCommand.self, BenchBareHandlerCommand.self,
        ])
}
