package import Transport

/// The names of nodes that a file has known, and that its roster does not have. They are stored, and never sent.
///
///     any number of (node u64, length u8, name), ascending by node
package struct KeptNames: Hashable, Sendable {
    private var names: [NodeID: String] = [:]

    package init() {}

    package subscript(node: NodeID) -> String? { names[node] }

    /// Does nothing for a further node once `VersionVector.maxCount` have a name.
    package mutating func keep(_ name: String, of node: NodeID) {
        guard names[node] != nil || names.count < VersionVector.maxCount, name.utf8.count <= UInt8.max else { return }
        names[node] = name
    }

    /// Keeps the names that a roster loses when it becomes `new`.
    package mutating func keep(from old: Roster, lostIn new: Roster) {
        for node in (old.replicas.map(\.nodeID) + old.formerIDs).sorted() where new.name(of: node) == nil {
            if let name = old.name(of: node) { keep(name, of: node) }
        }
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for (node, name) in names.sorted(by: { $0.key < $1.key }) {
            bytes.append(bigEndian: node.rawValue)
            bytes.append(UInt8(name.utf8.count))
            bytes += name.utf8
        }
        return bytes
    }

    /// Reads up to the end.
    init(from reader: inout ByteReader) throws {
        while !reader.isAtEnd {
            let node = NodeID(try reader.integer())
            keep(String(decoding: try reader.slice(Int(try reader.integer(UInt8.self))), as: UTF8.self), of: node)
        }
    }
}
