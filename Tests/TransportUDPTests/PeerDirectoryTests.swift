import Testing
import Transport

@testable import TransportUDP

@Suite("The directory of peers")
struct PeerDirectoryTests {
    @Test("The latest news decides, but a peer with replication is never foreign")
    func precedence() {
        let (directory, address) = (PeerDirectory(), PeerAddress(host: .v4(1), port: 1))
        directory.introduce(address, as: .own)
        directory.observe(.foreign, at: address)
        directory.doubt(address)
        #expect(directory.kind(of: address) == .foreign)
        directory.setPeers([Peer(address: address)])
        directory.observe(.foreign, at: address)
        #expect(directory.kind(of: address) == .own)
        directory.setPeers([])
        #expect(directory.kind(of: address) == nil)
        directory.setPeers([Peer(address: address)])
        directory.introduce(address, as: .foreign)
        #expect(directory.kind(of: address) == .own)
        directory.setPeers([Peer(address: address, channels: .membership)])
        #expect(directory.kind(of: address) == .foreign)
    }

    @Test("A table keeps the latest keys, and forgets those before twice its capacity")
    func bound() {
        var table = RecentTable<Int, Bool>(capacity: 4)
        for key in 0..<20 {
            table[key] = true
            #expect(table[max(0, key - 3)] == true && table[key - 8] == nil)
        }
    }
}
