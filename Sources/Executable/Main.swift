internal import AutoClusterSync
internal import TransportKit
internal import TransportUDP
internal import TransportZMQ

@main
struct Main {
    /// All transports of this program, the default first. `LabExecutable` has the same list.
    static let transports: [TransportPlugin] = [.udp, .zmq]

    static func main() async { await runProgram(transports: transports) }
}
