@testable import ACSReplicatedData
import Testing
import Transport

@Suite("Watermarks and rosters of separate sites")
struct SiteWatermarkTests {
    private static let (north, south, west) = (SiteID("north"), SiteID("south"), SiteID("west"))

    private static func tombstone(_ text: String, at milliseconds: Int64) -> EncodedRow {
        let stamp = Stamp(time: HybridTime(milliseconds: milliseconds), origin: NodeID(2))
        return EncodedRow(UserRecord(key: RowKey(.record, ByteString(text)), presence: Register(.deleted, stamp)))
    }

    private static func round(after old: Watermark, at time: Int64, for sites: Set<SiteID>, by leader: UInt64 = 1)
        throws -> Watermark
    {
        let collected = [tombstone("stock/tea", at: time)]
        return try #require(old.collecting(collected, superseded: VersionVector(), by: NodeID(leader), for: sites))
    }

    private static func bytes(_ watermark: Watermark) -> [UInt8] {
        var bytes: [UInt8] = []
        watermark.append(to: &bytes)
        return bytes
    }

    @Test("A round covers the rows of its sites, and leaves the others where they were")
    func coverage() throws {
        let first = try Self.round(after: Watermark(), at: 100, for: [Self.north, Self.south])
        let second = try Self.round(after: first, at: 200, for: [Self.north])
        func covered(at time: Int64) -> [Bool] {
            ["stock/a", "sales@/north:a", "sales@/south:a", "sales@/west:a", "acs_receipts/a@south"]
                .map { second.covers(Self.tombstone($0, at: time).header) }
        }
        #expect(covered(at: 100) == [true, true, true, false, true])
        #expect(covered(at: 200) == [true, true, false, false, false])
    }

    @Test("A hub that has the watermark of one site still lacks that of another")
    func oneSite() throws {
        let lost = try Self.round(after: Watermark(), at: 100, for: [Self.north, Self.south])
        var new = lost.restricted(to: Self.north)
        #expect(new.includesRounds(of: lost) && !new.includes(lost.restricted(to: Self.south)))
        new.join(lost.restricted(to: Self.south))
        #expect(new == lost)
    }

    @Test("Watermarks of sites form a lattice, and keep their bytes", arguments: 1...50 as ClosedRange<UInt64>)
    func lattice(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        var all = [Watermark()]
        for step in 1...8 as ClosedRange<Int64> {
            let sites = [Self.north, Self.south, Self.west].filter { _ in Bool.random(using: &generator) }
            let old = try #require(all.randomElement(using: &generator))
            let new = try Self.round(after: old, at: step, for: Set(sites), by: .random(in: 1...2, using: &generator))
            #expect(new.includes(old))
            all += [new, new.restricted(to: Self.south)]
        }
        func joined(_ left: Watermark, _ right: Watermark) -> Watermark {
            var result = left
            result.join(right)
            return result
        }
        for left in all {
            var reader = ByteReader(Self.bytes(left))
            #expect(try Watermark(from: &reader) == left && reader.isAtEnd)
            let third = try #require(all.randomElement(using: &generator))
            for right in all {
                #expect(joined(left, right) == joined(right, left))
                #expect((joined(left, right) == left) == left.includes(right))
                #expect(joined(joined(left, right), third) == joined(left, joined(right, third)))
            }
        }
    }

    @Test("A site's digest equals that of its view at the hub, and shows when only one of them lags")
    func digests() throws {
        var hub = GCState()
        hub.watermark = try Self.round(after: Watermark(), at: 100, for: [Self.north, Self.south])
        let (north, south) = (hub.restricted(to: Self.north), hub.restricted(to: Self.south))
        #expect(hub.shortDigest(for: Self.north) == north.shortDigest && north.shortDigest == south.shortDigest)
        #expect(north.shortDigest(for: Self.south) != south.shortDigest)
    }

    @Test("The roster keeps a replica's site, also one that it learns later")
    func roster() throws {
        let till = Roster.Replica(nodeID: NodeID(2), name: "till-1", siteName: "north")
        var old = GCState()
        old.roster.admit(Roster.Replica(nodeID: NodeID(2), name: "till-1"))
        var new = old
        new.roster.noteSite(of: till)
        var read = GCState()
        try read.decode(.roster, from: new.stored(.roster))
        old.roster.join(read.roster)
        #expect(old.roster.replicas == [till] && till.site == Self.north)
    }

    @Test("Fetched sites are stored, and count neither for a copy of the file nor after lost rows")
    func fetchedSites() throws {
        var state = GCState()
        state.fetchedSites.add(FetchedSites([Self.north], by: NodeID(1)))
        var read = GCState()
        try read.decode(.proposed, from: state.stored(.proposed))
        #expect(
            [Self.north, Self.south, nil].map { read.fetchedSites.contains($0, on: NodeID(1)) } == [true, false, false])
        #expect(!read.fetchedSites.contains(Self.north, on: NodeID(2)))
        read.forgetProofs()
        #expect(!read.fetchedSites.contains(Self.north, on: NodeID(1)))
    }
}
