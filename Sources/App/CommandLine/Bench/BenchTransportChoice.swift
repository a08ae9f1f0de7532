internal import ACSMembership
internal import ACSNodeConfiguration
package import ACSWorkloads
internal import ArgumentParser
internal import Keys
internal import Transport
package import TransportKit

/// The transports that a benchmark measures.
package struct BenchTransportChoice: ParsableArguments {
    @Option(help: ArgumentHelp("Kinds to measure, separated by commas.", valueName: "kinds"))
    var transports = TransportRegistry.current.kinds.joined(separator: ",")

    package init() {}

    /// The plugins in the order of the list. Throws for an empty list, and for an unknown or repeated kind.
    package func plugins() throws -> [TransportPlugin] {
        let registry = TransportRegistry.current
        let names = transports.lowercased().split { $0 == "," || $0 == " " }
        let chosen = names.compactMap { name in registry.plugins.first { $0.kind == name } }
        guard !chosen.isEmpty, Set(chosen).count == names.count else {
            throw ValidationError(
                "--transports: \(transports) is not a list of \(registry.kinds.joined(separator: ", "))")
        }
        return chosen
    }

    /// The transports on loopback. Those with a key share one key.
    package static func candidates(_ plugins: [TransportPlugin]) throws -> [TransportCandidate] {
        let key = try ClusterKey.random()
        return plugins.map { plugin in
            TransportCandidate(kind: plugin.kind) { hasKey in
                try plugin.make(
                    TransportSettings(
                        bindAddress: PeerAddress(host: .v4(0x7f00_0001), port: 0), key: hasKey ? key : nil,
                        membershipStreamEnd: MemberlistCodec.streamEnd))
            }
        }
    }
}
