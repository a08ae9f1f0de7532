internal import Foundation

/// The first message in each direction of the control exchange, as JSON. Later revisions must keep these fields.
struct HostGreeting: Codable, Sendable {
    /// The revision of the benchmark's messages. Both hosts need the same one.
    let revision: Int
    /// The program's version.
    let version: String
    /// `HostEndpoint.ports`, by kind.
    let ports: [String: [UInt16]]

    init(_ endpoints: [HostEndpoint], version: String) {
        revision = 1
        self.version = version
        ports = Dictionary(uniqueKeysWithValues: endpoints.map { ($0.kind, $0.ports) })
    }

    static func decode(_ bytes: [UInt8]) -> Self? { try? JSONDecoder().decode(Self.self, from: Data(bytes)) }

    func encoded() throws -> [UInt8] { Array(try JSONEncoder().encode(self)) }
}
