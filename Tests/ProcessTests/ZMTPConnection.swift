import Foundation
import Testing

/// A connection without a key between a test and one of its nodes, past the handshake of ZMTP.
final class ZMTPConnection {
    /// The socket of the node at the other end, and how far the node trusts the connection.
    enum Target: CaseIterable {
        case routerBeforeHello, routerAfterHello, publisher, dealer
    }

    static let ping = ZMTPAttacker.command("PING", [0, 0])

    private let descriptor: Int32

    /// Connects to the first node of `cluster`. For `dealer` it waits at the port of the second node, which must not
    /// run, until the first one dials.
    init(to target: Target, of cluster: TestCluster) throws {
        let node = cluster.members[0]
        switch target {
        case .routerBeforeHello, .routerAfterHello: descriptor = try #require(Loopback.connect(node.port))
        case .publisher: descriptor = try #require(node.publishPort.flatMap(Loopback.connect))
        case .dealer: descriptor = try Self.accept(at: cluster.members[1].port)
        }
        Self.limitWaits(of: descriptor)
        let kind = target == .publisher ? "SUB" : target == .dealer ? "ROUTER" : "DEALER"
        let ready = ZMTPAttacker.command("READY", ZMTPAttacker.property("Socket-Type", Array(kind.utf8)))
        try #require(send(ZMTPAttacker.greeting("NULL") + ready) && hears("READY"))
        if target == .routerAfterHello { try #require(send(Self.hello(type: 1)) && hears("ACSZ")) }
        if target == .dealer { try #require(send(Self.hello(type: 2))) }
    }

    /// Resets the connection.
    deinit {
        var reset = linger(l_onoff: 1, l_linger: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, socklen_t(MemoryLayout<linger>.size))
        close(descriptor)
    }

    /// Waits until all is sent. Returns `false` if the node has ended the connection.
    @discardableResult
    func send(_ bytes: [UInt8]) -> Bool {
        Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
    }

    private func hears(_ word: String) -> Bool {
        var heard: [UInt8] = []
        var byte: UInt8 = 0
        while !heard.suffix(word.utf8.count).elementsEqual(word.utf8) {
            guard heard.count < 1_000, recv(descriptor, &byte, 1, 0) == 1 else { return false }
            heard.append(byte)
        }
        return true
    }

    /// A hello (1) or a welcome (2) of a program without ports, in the cluster `default`.
    private static func hello(type: UInt8) -> [UInt8] {
        let fields: [UInt8] = [2, 2, 1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 0, 0, 0, 7]
        return ZMTPAttacker.frame(flags: 0, [type] + Array("ACSZ".utf8) + fields + Array("default".utf8))
    }

    private static func accept(at port: Int) throws -> Int32 {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(listener) }
        var on: Int32 = 1
        setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size))
        limitWaits(of: listener)
        try #require(Loopback.with(port) { bind(listener, $0, $1) } == 0 && listen(listener, 1) == 0)
        let accepted = Glibc.accept(listener, nil, nil)
        try #require(accepted >= 0, "the node dials its seed")
        return accepted
    }

    private static func limitWaits(of descriptor: Int32) {
        var limit = timeval(tv_sec: 20, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
    }
}
