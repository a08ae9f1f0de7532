package import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSStore
internal import Transport

/// Cursors of a record's history. Nodes number their histories differently, and may lack versions. So a cursor has its
/// node and its place there, and for all other nodes the first version and a digest of the page that it promises.
extension Node {
    /// The cursor of the page of `limit` versions that begins at this place.
    package func cursor(at place: Int64, of key: RowKey, in declaration: CollectionDeclaration, limit: Int)
        async throws(NodeError) -> String
    {
        let (first, digest): (UInt64, UInt64) = try await summary(at: place, key, declaration, limit)
        return [try servingStore.nodeID.rawValue, UInt64(place), first, digest].map { String($0, radix: 16) }
            .joined(separator: "-")
    }

    /// The place of a cursor on this node. Throws `beyondHistory` unless the node has the promised page.
    package func place(of cursor: String, of key: RowKey, in declaration: CollectionDeclaration, limit: Int)
        async throws(NodeError) -> Int64?
    {
        let parts: [UInt64] = cursor.split(separator: "-").compactMap { UInt64($0, radix: 16) }
        if parts.count == 4 {
            if try parts[0] == servingStore.nodeID.rawValue, let place = Int64(exactly: parts[1]),
                try await summary(at: place, key, declaration, 1).first == parts[2]
            {
                return place
            }
            if let found = try await find(parts[2], of: key, in: declaration),
                try await summary(at: found.cursor, key, declaration, limit).digest == parts[3]
            {
                return found.cursor
            }
        }
        throw NodeError(.beyondHistory, "this node lacks the page of that cursor; read the history from its start")
    }

    private func summary(at place: Int64?, _ key: RowKey, _ declaration: CollectionDeclaration, _ limit: Int)
        async throws(NodeError) -> (first: UInt64, digest: UInt64)
    {
        let page: (versions: [RecordVersion], next: Int64?) = try await versions(
            of: key, in: declaration, before: place, limit: limit)
        return (page.versions.first?.id ?? 0, page.versions.reduce(page.next == nil ? 0 : 1) { $0 &* 31 &+ $1.id })
    }
}
