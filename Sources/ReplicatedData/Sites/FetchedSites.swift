package import Transport

/// The sites whose rows a hub's database has had. A new or restored one gets them site by site, perhaps over many starts.
///
///     node u64, isComplete u8, sites
package struct FetchedSites: Hashable, Sendable {
    /// A copy of the file gets another id, and so begins anew.
    private let node: NodeID
    private var sites: Set<SiteID>
    /// All sites of the roster were fetched. One that joins later has no rows from before this database.
    private var isComplete: Bool

    package init(_ sites: Set<SiteID> = [], isComplete: Bool = false, by node: NodeID = NodeID(0)) {
        self.node = node
        self.sites = isComplete ? [] : sites
        self.isComplete = isComplete
    }

    /// Whether the hub has fetched this site; `nil` stands for all sites.
    package func contains(_ site: SiteID?, on hub: NodeID) -> Bool {
        hub == node && (isComplete || site.map(sites.contains) == true)
    }

    mutating func add(_ other: Self) {
        guard other.node == node else { return self = other }
        self = Self(sites.union(other.sites), isComplete: isComplete || other.isComplete, by: node)
    }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: node.rawValue)
        bytes.append(isComplete ? 1 : 0)
        sites.append(to: &bytes)
    }

    init(from reader: inout ByteReader) throws {
        node = NodeID(try reader.integer())
        isComplete = try reader.integer(UInt8.self) != 0
        sites = try Set(from: &reader)
    }
}
