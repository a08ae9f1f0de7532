internal import ACSLab
internal import AutoClusterSync
internal import TransportKit
internal import TransportUDP
internal import TransportZMQ

@main
struct Main {
    /// The same as those of `auto-cluster-sync`.
    static let transports: [TransportPlugin] = [.udp, .zmq]

    static func main() async { await runProgram(transports: transports, lab: .all) }
}
