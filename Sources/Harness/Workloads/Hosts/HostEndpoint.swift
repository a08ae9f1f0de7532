package import Transport

/// This host's end of one transport, for a measurement between two hosts. It has the key of the run.
package struct HostEndpoint: Sendable {
    /// The plugin's name in the configuration.
    package let kind: String
    /// The transport's own port, and then those of its other addresses. Port 0 stands for any free port.
    package let ports: [UInt16]
    let transport: any Transport

    /// `transport` is bound, and does not run yet.
    package init(kind: String, transport: any Transport, otherPorts: [UInt16]) {
        self.kind = kind
        self.transport = transport
        ports = [transport.boundAddress.port] + otherPorts
    }

    /// Such as `TCP 7951, 7952 for zmq`. A plugin does not declare its protocols, so an unknown one may need both.
    package var firewallRule: String {
        "\(kind == "zmq" ? "TCP" : "TCP and UDP") \(ports.map(String.init).joined(separator: ", ")) for \(kind)"
    }

    /// Runs the transports during `body`. A transport that fails is silent from then on.
    package static func run(_ endpoints: [Self], during body: () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for endpoint in endpoints { group.addTask { try await endpoint.transport.run() } }
            defer { group.cancelAll() }
            try await body()
        }
    }
}
