package import Transport

/// The measuring host's end of the control exchange with a `HostListener`.
package struct HostClient: Sendable {
    static let greetingLimit: Duration = .seconds(8)
    /// A host gives the other one up after this time without a heartbeat.
    static let silenceLimit: Duration = .seconds(15)
    static let goodbye: [UInt8] = [0]
    private static let heartbeat: [UInt8] = [1]

    private let address: PeerAddress
    private let control: any Exchange
    private let listener: HostGreeting

    /// The version of the listener's program.
    package var listenerVersion: String { listener.version }

    /// Begins the listener's run over the first endpoint, which must be running. Takes 8 s at most.
    package static func connect(_ endpoints: [HostEndpoint], to address: PeerAddress, version: String) async throws
        -> Self
    {
        let greeting = HostGreeting(endpoints, version: version)
        do {
            return try await within(greetingLimit, "the greeting") {
                try await greet(address, with: greeting, over: endpoints[0].transport)
            }
        } catch let error as ExchangeError {
            throw BenchmarkError.failed(explanation(of: error, at: address))
        } catch is NotInTime {
            throw BenchmarkError.failed(explanation(of: .noAnswer, at: address))
        }
    }

    /// `nil` if the listener lacks the endpoint's transport.
    package func link(from endpoint: HostEndpoint) -> HostLink? {
        guard let ports = listener.ports[endpoint.kind], let port = ports.first else { return nil }
        return HostLink(endpoint, to: address.with(port: port), peerPorts: ports)
    }

    /// Sends a heartbeat every second. Throws when the listener is gone, or the task is cancelled.
    package func keepAlive() async throws {
        while true {
            try await confirm(Self.heartbeat)
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// Ends the run, after `keepAlive` has ended. Throws if the listener is gone: its silence may have spoilt the figures.
    package func finish() async throws {
        try await confirm(Self.goodbye)
        control.close()
    }

    private func confirm(_ message: [UInt8]) async throws {
        try? await control.send(message)
        while let answer = try? await control.receive(within: Self.silenceLimit) {
            if answer == message { return }
        }
        throw BenchmarkError.failed("the listener at \(address) went away before the end of the run")
    }

    private static func greet(_ address: PeerAddress, with greeting: HostGreeting, over transport: any Transport)
        async throws -> Self
    {
        let control: any Exchange = try await transport.dialTwice(address)
        try await control.send(greeting.encoded())
        guard let bytes = try await control.receive() else { throw ExchangeError.closed }
        guard let listener = HostGreeting.decode(bytes) else {
            throw BenchmarkError.failed("the listener at \(address) is serving another run")
        }
        guard listener.revision == greeting.revision else { throw ExchangeError.otherVersion }
        return Self(address: address, control: control, listener: listener)
    }

    private static func explanation(of error: ExchangeError, at address: PeerAddress) -> String {
        switch error {
        case .refused:
            "nothing listens at \(address). Start 'bench transports --listen' there; each listener serves one run."
        case .noAnswer:
            "\(address) does not answer. Check that the listener runs, and that TCP port \(address.port) is open."
        case .otherKey: "the listener at \(address) has another key. Copy the command that it has printed."
        case .otherVersion: "the listener at \(address) has an incompatible version. Use one version on both hosts."
        case .otherCluster, .otherTransport:
            "the program at \(address) is no 'bench transports --listen', or it has another default transport."
        case .closed, .tooLarge, .busy: "cannot connect to \(address): \(error)"
        }
    }
}
