internal import ACSMembership
internal import ACSNodeConfiguration
internal import Transport
internal import TransportKit

extension NodeSettings.Cluster {
    /// Binds the transport. This comes early, so a port in use is found before anything else happens. Throws
    /// `MissingAddress` or `StartError`.
    func bindTransport(with keyring: SharedKeyring, patience: Duration?) async throws -> any Transport {
        guard let cluster = ClusterName(name) else { preconditionFailure("the name of the cluster is \(name)") }
        // A transport's error does not tell this cause from others. The address may also arrive just after the error.
        var absent: [PeerAddress.Host: (key: String, host: String)] = [:]
        func resolve(_ address: HostAndPort, _ name: String) async throws -> PeerAddress {
            let key: String = "node.transport.\(name)"
            let text: String = HostAndPort(host: MachineAddresses.usable(address.host), port: address.port).description
            let found: [PeerAddress] = await Resolver.shared.addresses(of: text, within: patience)
            if let own = found.first(where: { !MachineAddresses.isMissing($0) }) { return own }
            guard let other = found.first else {
                let fault: String = "\(key): the host \(address.host) is unknown"
                throw MissingAddress(key: key, host: address.host, .unknownName, startFault: fault)
            }
            if absent[other.host] == nil { absent[other.host] = (key, address.host) }
            return other
        }
        var settings = TransportSettings(
            bindAddress: try await resolve(bindAddress, "bind_addr"), cluster: cluster,
            membershipStreamEnd: MemberlistCodec.streamEnd)
        (settings.keyring, settings.profile) = (keyring, profile)
        if let advertiseAddress {
            // A name may get its address later, but its port is known now.
            settings.advertiseAddress =
                PeerAddress(advertiseAddress.description) ?? PeerAddress(host: .v4(0), port: advertiseAddress.port)
        }
        for (name, value) in transportValues.sorted(by: { $0.key < $1.key }) {
            switch value {
            case .address(let address): settings.addresses[name] = try await resolve(address, name)
            case .text(let text): settings.texts[name] = text
            }
        }
        do throws(TransportError) {
            return try transport.make(settings)
        } catch {
            let fault: StartError = .transport(error)
            guard case .cannotBind(let address, _) = error, let (key, host) = absent[address.host] else { throw fault }
            throw MissingAddress(key: key, host: host, .notHere, startFault: fault.description)
        }
    }
}
