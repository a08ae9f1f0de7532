internal import ACSMembership
internal import ACSNodeConfiguration
internal import Transport
internal import TransportKit

extension NodeSettings.Cluster {
    /// Binds the transport. This comes early, so a port in use is found before anything else happens.
    func bindTransport(with keyring: SharedKeyring) async throws -> any Transport {
        guard let cluster = ClusterName(name) else { preconditionFailure("the name of the cluster is \(name)") }
        var settings = TransportSettings(
            bindAddress: try await Self.resolve(bindAddress, key: "bind_addr"), cluster: cluster,
            membershipStreamEnd: MemberlistCodec.streamEnd)
        (settings.keyring, settings.profile) = (keyring, profile)
        if let advertiseAddress {
            // A name may get its address later, but its port is known now.
            settings.advertiseAddress =
                PeerAddress(advertiseAddress.description) ?? PeerAddress(host: .v4(0), port: advertiseAddress.port)
        }
        for (name, value) in transportValues {
            switch value {
            case .address(let address): settings.addresses[name] = try await Self.resolve(address, key: name)
            case .text(let text): settings.texts[name] = text
            }
        }
        do throws(TransportError) {
            return try transport.make(settings)
        } catch {
            throw StartError.transport(error)
        }
    }

    private static func resolve(_ address: HostAndPort, key: String) async throws -> PeerAddress {
        let address = HostAndPort(host: MachineAddresses.usable(address.host), port: address.port)
        guard let resolved = await Resolver.shared.addresses(of: address.description).first else {
            throw StartError.unknownHost(address.host, key: "node.transport.\(key)")
        }
        return resolved
    }
}
