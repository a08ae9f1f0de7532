internal import ACSCommands
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSWorkloads
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import Foundation
internal import Keys
internal import Transport
internal import TransportKit

/// The addresses and ports of `bench transports` between two hosts.
struct BenchHosts {
    private static let defaultPort: UInt16 = 7950
    /// Leaves ports for the other transports.
    private static let firstPorts: ClosedRange<UInt16> = 1...65_500

    /// The listener's address.
    let address: PeerAddress
    private let plugins: [TransportPlugin]
    private let key: ClusterKey

    /// Resolves `text`, the value of `--option`.
    init(_ text: String, option: String, plugins: [TransportPlugin], key: ClusterKey) async throws {
        guard let (host, port) = PeerAddress.split(text) ?? PeerAddress.split("\(text):\(Self.defaultPort)"),
            Self.firstPorts.contains(port), Int(host) == nil
        else {
            throw ValidationError(
                "--\(option): '\(text)' is not a host with a port of 1 to \(Self.firstPorts.upperBound), "
                    + "such as 10.0.0.1:7950 or [fd00::1]:7950")
        }
        let name: String = host.contains(":") ? "[\(host)]" : host
        guard let address = await Resolver.shared.addresses(of: "\(name):\(port)").first else {
            throw CommandFailure("--\(option): the host \(host) is unknown")
        }
        self.address = address
        self.plugins = plugins
        self.key = key
    }

    /// Prints the other host's command, and serves one run that begins within `seconds`.
    func listen(seconds: Double) async throws {
        let endpoints: [HostEndpoint] = try bind(from: address)
        let own: [PeerAddress] = (MachineAddresses.all(bound: address) ?? []).filter {
            $0.hostBytes.count <= address.hostBytes.count
        }
        let reachable: [PeerAddress] = own.filter { !$0.isLoopback }
        let shown: String = (reachable.first ?? own.first ?? address).description
        // A shell would take the brackets of IPv6 for a pattern.
        var command: String = "auto-cluster-sync bench transports --to \(shown.hasPrefix("[") ? "'\(shown)'" : shown)"
        command += " --key \(key.base64)"
        if plugins != TransportRegistry.current.plugins {
            command += " --transports " + plugins.map(\.kind).joined(separator: ",")
        }
        print("Open these ports on both hosts: \(endpoints.map(\.firewallRule).joined(separator: "; ")).")
        print("Then run this on the other host, within \(Int(seconds)) s:\n\n    \(command)\n")
        if reachable.isEmpty { print("Only this host reaches \(shown). For another one, listen on 0.0.0.0.") }
        if reachable.count > 1 {
            print("Other addresses of this host: \(reachable.dropFirst().map(\.description).joined(separator: ", ")).")
        }
        fflush(nil)
        try await HostListener(endpoints, version: BuildInfo.version).serve(within: seconds) {
            print("The run has begun.")
            fflush(nil)
        }
        print("Done. The other host shows the result.")
    }

    /// Binds the same ports as the listener, or free ones on the listener's own host.
    func bindClient() throws -> [HostEndpoint] {
        guard !address.isUnspecified else { throw ValidationError("--to: \(address) names no host") }
        guard let source = MachineAddresses.source(towards: address, port: address.port) else {
            throw CommandFailure("this host has no route to \(address)")
        }
        return try bind(from: source == address || address.isLoopback ? source.with(port: 0) : source)
    }

    /// Gives consecutive ports to all transports and their address settings, so `--transports` moves none. The default
    /// transport is always bound, because it carries the control exchange.
    private func bind(from first: PeerAddress) throws -> [HostEndpoint] {
        let registry: TransportRegistry = .current
        var port: UInt16 = first.port
        func nextAddress() -> PeerAddress {
            defer { if port > 0 { port &+= 1 } }
            return first.with(port: port)
        }
        var endpoints: [HostEndpoint] = []
        for plugin in registry.plugins {
            var settings = TransportSettings(
                bindAddress: nextAddress(), key: key, membershipStreamEnd: MemberlistCodec.streamEnd)
            for option in plugin.options where !option.name.contains("advertise") {
                if case .address = option.form { settings.addresses[option.name] = nextAddress() }
            }
            guard plugin == registry.standard || plugins.contains(plugin) else { continue }
            let ports: [UInt16] = settings.addresses.values.map(\.port).sorted()
            endpoints.append(HostEndpoint(kind: plugin.kind, transport: try make(plugin, settings), otherPorts: ports))
        }
        return endpoints
    }

    private func make(_ plugin: TransportPlugin, _ settings: TransportSettings) throws -> any Transport {
        do throws(TransportError) {
            return try plugin.make(settings)
        } catch {
            switch error {
            case .addressInUse(let address):
                throw CommandFailure("\(plugin.kind) needs \(address), which is in use. Give --listen another port.")
            case .cannotBind(let address, let reason):
                throw CommandFailure("\(plugin.kind) cannot listen on \(address): \(reason)")
            case .failed(let reason), .invalidConfiguration(let reason):
                throw CommandFailure("\(plugin.kind) cannot start with a key: \(reason). See --transports.")
            }
        }
    }
}
