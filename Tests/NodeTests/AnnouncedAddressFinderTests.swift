@testable import AutoClusterSyncNode

import Testing
import Transport

/// Which address a node tells others.
@Suite("The address that others are told")
struct AnnouncedAddressFinderTests {
    /// A machine whose interfaces the tests change.
    private final class Fake: @unchecked Sendable {
        var addresses: [PeerAddress] = []
        var isSilent = false
        /// From where it sends to whom; to others from its first address that is not loopback.
        var ways: [PeerAddress: PeerAddress] = [:]

        func source(_ target: PeerAddress) -> PeerAddress? {
            target.isLoopback ? loopback : ways[target] ?? addresses.first { !$0.isLoopback }
        }
    }

    private static let loopback = PeerAddress("127.0.0.1:7946") ?? PeerAddress(host: .v4(0), port: 0)

    private func address(_ text: String) throws -> PeerAddress { try #require(PeerAddress(text)) }

    private func finder(
        _ machine: Fake, bound: String = "[::]:7946", towards others: [PeerAddress] = []
    ) throws -> AnnouncedAddressFinder {
        AnnouncedAddressFinder(
            bound: try address(bound),
            machine: .init(
                all: { machine.isSilent ? nil : machine.addresses + [Self.loopback] }, source: { machine.source($0) }),
            towards: others)
    }

    @Test("A machine without a network tells another address as soon as it has one")
    func late() throws {
        let machine = Fake()
        let seed = try address("10.0.0.1:7946")
        var finder = try finder(machine, towards: [seed])
        var isNews = false
        #expect(finder.address == Self.loopback)
        machine.addresses = [try address("10.0.0.2:7946")]
        isNews = finder.look(.init(addresses: [seed]))
        #expect(isNews)
        #expect(finder.address == machine.addresses[0])
        isNews = finder.look(.init(addresses: [seed]))
        #expect(!isNews)
    }

    @Test("A moment without an address, or without an answer of the system, leaves no old one behind")
    func gap() throws {
        let machine = Fake()
        let (seed, old) = (try address("10.0.0.1:7946"), try address("10.0.0.2:7946"))
        machine.addresses = [old]
        var finder = try finder(machine, towards: [seed])
        machine.isSilent = true
        var isNews = finder.look(.init(addresses: [seed], seenHosts: [old.host]))
        #expect(!isNews && finder.address == old)
        (machine.isSilent, machine.addresses) = (false, [])
        isNews = finder.look(.init(addresses: [seed], seenHosts: [old.host]))
        #expect(isNews && finder.address == Self.loopback)
        machine.addresses = [try address("10.0.0.3:7946")]
        isNews = finder.look(.init(addresses: [seed], seenHosts: [old.host]))
        #expect(isNews && finder.address == machine.addresses[0])
    }

    @Test("A node with several addresses announces the one from which it reaches others, and keeps that")
    func ways() throws {
        let machine = Fake()
        machine.addresses = [try address("172.17.0.1:7946"), try address("10.0.0.2:7946")]
        var finder = try finder(machine)
        var isNews = false
        #expect(finder.address == machine.addresses[0])
        let (near, far) = (try address("10.0.0.1:7946"), try address("172.17.0.9:7946"))
        machine.ways = [near: machine.addresses[1], far: machine.addresses[0]]
        isNews = finder.look(.init(addresses: [near]))
        #expect(isNews)
        #expect(finder.address == machine.addresses[1])
        isNews = finder.look(.init(addresses: [far, near]))
        #expect(!isNews)
    }

    @Test(
        "Where nobody reaches it, it tries its other addresses, that which others see too, and each for longer"
    )
    func vain() throws {
        let machine = Fake()
        machine.addresses = [try address("10.0.0.2:7946"), try address("10.1.0.2:7946")]
        let seed = try address("10.0.0.1:7946")
        var finder = try finder(machine, towards: [seed])
        var told = [finder.address]
        let seen = try address("192.0.2.7:7946")
        let others = AnnouncedAddressFinder.Others(
            addresses: [seed], seenHosts: [seen.host], cannotReach: true, isInVain: true)
        for looks in [1, 2, 4] {
            for look in 1...looks {
                let isNews = finder.look(others)
                #expect(isNews == (look == looks))
            }
            told.append(finder.address)
        }
        #expect(told == [machine.addresses[0], seen, machine.addresses[1], machine.addresses[0]])
    }

    @Test("What is bound is told, whatever the machine has; over IPv4 alone no address of IPv6")
    func bound() throws {
        let machine = Fake()
        machine.addresses = [try address("[fd00::2]:7946")]
        var fixed = try finder(machine, bound: "10.0.0.9:7946")
        let isNews = fixed.look(.init(cannotReach: true, isInVain: true))
        #expect(!isNews)
        #expect(fixed.address == (try address("10.0.0.9:7946")))
        #expect(try finder(machine, bound: "0.0.0.0:7946").address == Self.loopback)
        #expect(try finder(machine).address == machine.addresses[0])
    }
}
