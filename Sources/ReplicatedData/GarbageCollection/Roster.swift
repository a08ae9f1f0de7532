package import Transport

/// The replicas of a cluster, running or not. Garbage collection waits for each of them.
///
/// A causal-length set (Yu and Rostad 2020): a node is in while its version is even, and the greater version wins.
///
///     count u16, then count x (node u64, version u32, length u8, name), ascending by node
///
/// The name of a site may precede the length: 0xFF, length u8, name.
package struct Roster: Hashable, Sendable {
    /// A node that is in the roster.
    package struct Replica: Hashable, Sendable {
        /// The id of its database.
        package let nodeID: NodeID
        /// Printable ASCII.
        package let name: String

        /// Only among separate sites, and only if the site is not named after the node.
        package let siteName: String?

        package init(nodeID: NodeID, name: String, siteName: String? = nil) {
            self.nodeID = nodeID
            self.name = name
            self.siteName = siteName == name ? nil : siteName
        }

        /// Its site, if the cluster has separate ones.
        package var site: SiteID { SiteID(siteName ?? name) }

        /// Whether the node is known only from stamps in a file of release 0.1.0.
        package var isNameless: Bool { name.utf8.first == UInt8(ascii: "+") && name == "+\(nodeID)" }
    }

    private struct Entry: Hashable, Sendable {
        var version: UInt32
        /// For a node that is out: `unprovenMark`, or else `evictedMark` or `retiredMark` and its last name. An evicted node
        /// without a name has no mark either. Of two entries with one version, the greater text wins.
        var name: String
        /// See `Replica.siteName`. A node that is out has none.
        var siteName: String?

        var nameBytes: Int { name.utf8.count + (siteName?.utf8.count ?? 0) }
        var rank: (UInt32, String, String) { (version, name, siteName ?? "") }
        var isOut: Bool { version % 2 == 1 }
        var isEvicted: Bool { isOut && !name.utf8.starts(with: Roster.retiredMark.utf8) }
    }

    private static let unprovenMark = "?"
    private static let retiredMark: String = "."
    private static let evictedMark: String = "!"
    private static let siteMark: UInt8 = 0xff
    private static let maxNameBytes = 128
    /// With this many bytes of names, a whole `GCState` still fits into one message of an exchange.
    private static let maxAllNameBytes = 256 << 10

    private var entries: [NodeID: Entry] = [:]
    private var nameBytes = 0

    package init() {}

    /// Sorted by id.
    package var replicas: [Replica] {
        entries.compactMap { $1.isOut ? nil : Replica(nodeID: $0, name: $1.name, siteName: $1.siteName) }
            .sorted { $0.nodeID < $1.nodeID }
    }

    /// Whether another node is in, or may come back.
    package func hasReplica(besides node: NodeID) -> Bool {
        entries.contains { $0 != node && (!$1.isOut || $1.isEvicted) }
    }

    /// Whether further nodes find no room.
    var isFull: Bool { entries.count >= VersionVector.maxCount || nameBytes > Self.maxAllNameBytes - Self.maxNameBytes }

    /// Whether the node has left for good, or was evicted.
    package func isOut(_ node: NodeID) -> Bool { entries[node]?.isOut == true }

    /// Whether the node was evicted by one that had no proof of its own data.
    package func isOutUnproven(_ node: NodeID) -> Bool { isOut(node) && entries[node]?.name == Self.unprovenMark }

    /// Number of nodes for which `isOutUnproven` holds.
    var unprovenCount: Int { entries.keys.count(where: isOutUnproven) }

    /// Whether some node has left for good, or was evicted.
    package var hasFormerReplicas: Bool { entries.values.contains(where: \.isOut) }

    /// Whether the node is out, and has neither left nor been replaced. It may run on, and return with its writes.
    package func isEvicted(_ node: NodeID) -> Bool { entries[node]?.isEvicted == true }

    /// Whether some node `isEvicted`.
    package var hasEvictedReplicas: Bool { entries.values.contains { $0.isEvicted } }

    /// The nodes that are out, in no order.
    package var formerIDs: [NodeID] { entries.compactMap { $1.isOut ? $0 : nil } }

    /// Whether the node is in.
    func has(_ node: NodeID) -> Bool { entries[node]?.isOut == false }

    /// Whether the node is in or out.
    package func knows(_ node: NodeID) -> Bool { entries[node] != nil }

    /// The name of a node that is in, or the last one of a node that is out; `nil`: the roster has none.
    package func name(of node: NodeID) -> String? {
        guard let entry = entries[node] else { return nil }
        let name: String = entry.isOut ? String(entry.name.dropFirst()) : entry.name
        return name.isEmpty || Replica(nodeID: node, name: name).isNameless ? nil : name
    }

    /// Adds a node, takes it in again, or gives it a new name or site.
    package mutating func admit(_ replica: Replica) {
        let old = entries[replica.nodeID]
        guard old?.isOut != false || old?.name != replica.name || old?.siteName != replica.siteName else { return }
        let version = old.map { ($0.version | 1) &+ 1 } ?? 0
        let name = String(replica.name.prefix(Self.maxNameBytes))
        raise(replica.nodeID, to: Entry(version: version, name: name, siteName: replica.siteName))
    }

    /// Adds the site to an entry from before the cluster had separate sites.
    package mutating func noteSite(of replica: Replica) {
        guard replica.siteName != nil, var entry = entries[replica.nodeID], !entry.isOut, entry.siteName == nil
        else { return }
        entry.siteName = replica.siteName
        raise(replica.nodeID, to: entry)
    }

    /// Takes a node out. `isUnproven`: see `isOutUnproven`. A later eviction without it replaces such a one.
    package mutating func evict(_ node: NodeID, isUnproven: Bool = false) {
        let version = (entries[node]?.version ?? 0) &+ (isOutUnproven(node) && !isUnproven ? 1 : 0)
        // Former nodes leave half of the room for names to the replicas.
        let last: String? = nameBytes <= Self.maxAllNameBytes / 2 ? name(of: node) : nil
        let text: String = last.map { String((Self.evictedMark + $0).prefix(Self.maxNameBytes)) } ?? ""
        // The last version is even, so that a node can always come back.
        raise(node, to: Entry(version: min(version | 1, .max - 2), name: isUnproven ? Self.unprovenMark : text))
    }

    /// Takes a node out that leaves, or whose name another database has taken.
    package mutating func retire(_ node: NodeID) {
        evict(node)
        guard let entry = entries[node] else { return }
        raise(node, to: Entry(version: entry.version, name: Self.retiredMark + entry.name.dropFirst()))
    }

    mutating func join(_ other: Self) { for (node, entry) in other.sorted { raise(node, to: entry) } }

    /// The entries that have changed since they were made. Every node adds new members by itself, so only these entries
    /// are news for other nodes.
    var amendments: Self {
        var roster = Self()
        for (node, entry) in entries where entry.version > 0 { roster.raise(node, to: entry) }
        return roster
    }

    private var sorted: [(key: NodeID, value: Entry)] { entries.sorted { $0.key < $1.key } }

    private mutating func raise(_ node: NodeID, to entry: Entry) {
        let old = entries[node]
        let bytes = nameBytes + entry.nameBytes - (old?.nameBytes ?? 0)
        guard old.map({ $0.rank < entry.rank }) ?? (entries.count < VersionVector.maxCount),
            bytes <= Self.maxAllNameBytes
        else { return }
        (entries[node], nameBytes) = (entry, bytes)
    }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt16(entries.count))
        for (node, entry) in sorted {
            bytes.append(bigEndian: node.rawValue)
            bytes.append(bigEndian: entry.version)
            if let siteName = entry.siteName { bytes += [Self.siteMark] + Self.encoded(siteName) }
            bytes += Self.encoded(entry.name)
        }
    }

    init(from reader: inout ByteReader) throws {
        var last: NodeID?
        for _ in 0..<(try reader.integer(UInt16.self)) {
            let (node, version) = (NodeID(try reader.integer()), try reader.integer(UInt32.self))
            guard last.map({ $0 < node }) ?? true, version < .max else { throw RowCodec.Failure.invalid }
            var siteName: String?
            if reader.rest.first == Self.siteMark {
                _ = try reader.slice(1)
                siteName = try Self.name(from: &reader)
            }
            raise(node, to: Entry(version: version, name: try Self.name(from: &reader), siteName: siteName))
            last = node
        }
    }

    /// A name from a damaged table of members must not make the roster unreadable.
    private static func encoded(_ name: String) -> [UInt8] {
        let bytes: ArraySlice<UInt8> = name.utf8.filter(isPrintable).prefix(maxNameBytes)
        return [UInt8(bytes.count)] + bytes
    }

    private static func name(from reader: inout ByteReader) throws -> String {
        let bytes: ArraySlice<UInt8> = try reader.slice(Int(try reader.integer(UInt8.self)))
        guard bytes.count <= maxNameBytes, bytes.allSatisfy(isPrintable) else { throw RowCodec.Failure.invalid }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func isPrintable(_ byte: UInt8) -> Bool { (0x20...0x7e).contains(byte) }
}
