import Foundation

/// Hosts with one address each behind one switch, which can have faults: see `TestNetwork+Faults`.
///
/// Each host is a network namespace, and so is the switch, a bridge. The tests are connected to the switch like a host
/// and can always reach all hosts: cuts, losses and delays affect only packets between hosts. A cut drops packets in
/// the switch: no link goes down, no address becomes unknown, and no sender gets an error.
final class TestNetwork {
    /// The address of each host.
    var hosts: [String]

    /// The namespace of the switch, which has a port for each host and one for the tests.
    let bridge: KernelNamespace
    static let testsPort = "tests"
    var ports: [String] { hosts.indices.map(Self.port) }
    /// Carries the packets in place of the bridge while there is a delay.
    var delayingSwitch: Companion?
    var isThin = false

    let namespaces: [KernelNamespace]
    /// The tests' end of their link to the switch.
    let plug: String

    init(_ count: Int) throws {
        // These addresses are reserved for benchmarks within a network (RFC 2544). Names of links have at most 15
        // characters.
        let subnet = "198.18.\(Int.random(in: 0..<256))"
        plug = "acs\(UInt32.random(in: 0...0xff_ffff))"
        hosts = (0..<count).map { "\(subnet).\($0 + 1)" }
        bridge = try KernelNamespace(.network)
        namespaces = try (0..<count).map { _ in try KernelNamespace(.network) }

        try bridge.run("ip link add bridge type bridge mcast_snooping 0")
        try bridge.run("ip link set bridge up")
        for (index, namespace) in namespaces.enumerated() {
            let port = Self.port(index)
            try bridge.run(
                "ip link add \(port) type veth peer name host address \(Self.hardware(index)) netns \(namespace.pid)")
            try bridge.run("ip link set \(port) master bridge up")
            try namespace.run("ip link set lo up")
            try namespace.run("ip address add \(hosts[index])/24 dev host")
            try namespace.run("ip link set host up")
            // Permanent entries: a cut also stops address resolution, and a sender would then get the error that the
            // host is unreachable.
            for other in hosts.indices where other != index {
                try namespace.run(
                    "ip neighbour replace \(hosts[other]) lladdr \(Self.hardware(other)) nud permanent dev host")
            }
        }
        try KernelNamespace.runOutside("ip link add \(plug) type veth peer name \(Self.testsPort) netns \(bridge.pid)")
        try KernelNamespace.runOutside("ip address add \(subnet).254/24 dev \(plug)")
        try KernelNamespace.runOutside("ip link set \(plug) up")
        try bridge.run("ip link set \(Self.testsPort) master bridge up")
        try bridge.run("nft add table bridge faults")
        try bridge.run("nft add chain bridge faults forward { type filter hook forward priority 0 ; }")
    }

    /// Command prefix: executes the following command on that host.
    func launcher(_ index: Int) -> [String] { namespaces[index].launcher }

    static func port(_ index: Int) -> String { "port\(index)" }
    static func hardware(_ index: Int) -> String { "02:00:00:00:01:0\(index)" }
}
