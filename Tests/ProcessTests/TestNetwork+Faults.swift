import Foundation

/// Faults that the switch puts on packets between hosts. They add up until `heal`.
///
/// They are made with firewall rules, a token bucket and a switch of our own (`delay.py`). netem could do all of this,
/// but many kernels are built without it.
extension TestNetwork {
    /// Cuts these hosts off from each other. All other hosts still reach them, and are reached by them.
    func cut(_ indices: [Int]) throws {
        for sender in indices {
            for receiver in indices where sender != receiver { try block(from: sender, to: receiver) }
        }
    }

    /// Cuts all packets between hosts of one side and hosts of the other.
    func split(_ side: [Int], from otherSide: [Int]) throws {
        for one in side {
            for other in otherSide {
                try block(from: one, to: other)
                try block(from: other, to: one)
            }
        }
    }

    /// Cuts one direction: `receiver` no longer hears `sender`, which still hears `receiver`.
    func block(from sender: Int, to receiver: Int) throws {
        try addRule(#"iifname "\#(Self.port(sender))" oifname "\#(Self.port(receiver))" counter drop"#)
    }

    /// Drops all UDP from and to a host. TCP still passes.
    func loseDatagrams(of index: Int) throws {
        for side in ["iifname", "oifname"] { try addRule(#"\#(side) "\#(Self.port(index))" ip protocol udp drop"#) }
    }

    /// Loses this share of all packets, at random.
    func lose(percent: Int) throws {
        try addRule(#"iifname "port*" oifname "port*" numgen random mod 100 < \#(percent) counter drop"#)
    }

    /// Limits how much each host receives, packets of the tests included. Packets that would wait for longer than 0.4 s
    /// are lost.
    func makeThin(kilobitsPerSecond: Int) throws {
        isThin = true
        for port in ports {
            try bridge.run("tc qdisc add dev \(port) root tbf rate \(kilobitsPerSecond)kbit burst 8kb latency 400ms")
        }
    }

    /// Delays each packet between hosts by this time. Cuts and losses have no effect meanwhile.
    func delay(milliseconds: Int) throws {
        let ports = ports + [Self.testsPort]
        for port in ports { try bridge.run("ip link set \(port) nomaster") }
        let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("delay.py").path
        delayingSwitch = try Companion(
            bridge.launcher + ["/usr/bin/python3", script, "\(milliseconds)"] + ports, word: "carrying")
    }

    /// Ends all faults.
    func heal() throws {
        try bridge.run("nft flush chain bridge faults forward")
        if isThin {
            isThin = false
            for port in ports { try bridge.run("tc qdisc del dev \(port) root") }
        }
        if delayingSwitch != nil {
            delayingSwitch = nil
            for port in ports + [Self.testsPort] { try bridge.run("ip link set \(port) master bridge") }
        }
    }

    /// The number of packets that cuts and losses have dropped since the last `heal`.
    func lostCount() throws -> Int {
        try Self.sum(after: "packets", in: bridge.run("nft list table bridge faults"))
    }

    /// The number of packets that the rate limit has delayed or dropped.
    func heldUpCount() throws -> Int {
        try ports.map { try Self.sum(after: "overlimits", in: bridge.run("tc -s qdisc show dev \($0)")) }.reduce(0, +)
    }

    private static func sum(after word: String, in text: String) -> Int {
        let words = text.split(whereSeparator: \.isWhitespace)
        return zip(words, words.dropFirst()).filter { $0.0 == word }.reduce(0) { $0 + (Int($1.1) ?? 0) }
    }

    private func addRule(_ rule: String) throws { try bridge.run("nft add rule bridge faults forward \(rule)") }
}
