internal import ACSNodeConfiguration
internal import ArgumentParser
internal import TransportKit

/// The transports that a benchmark measures.
struct BenchTransportChoice: ParsableArguments {
    @Option(help: ArgumentHelp("Kinds to measure, separated by commas.", valueName: "kinds"))
    var transports = TransportRegistry.current.kinds.joined(separator: ",")

    /// The plugins in the order of the list. Throws for an empty list, and for an unknown or repeated kind.
    func plugins() throws -> [TransportPlugin] {
        let registry = TransportRegistry.current
        let names = transports.lowercased().split { $0 == "," || $0 == " " }
        let chosen = names.compactMap { name in registry.plugins.first { $0.kind == name } }
        guard !chosen.isEmpty, Set(chosen).count == names.count else {
            throw ValidationError(
                "--transports: \(transports) is not a list of \(registry.kinds.joined(separator: ", "))")
        }
        return chosen
    }
}
