internal import APIValues
internal import NIOCore
internal import NodeConfiguration
internal import Operations
package import Replication
package import Store

extension UserRecord {
    /// Names the collection of a rescued record. It is no field.
    package static let collectionMember: String = "_collection"

    /// The id, `created_at` and the fields of the layout. Without a layout: all fields, under their stored names.
    func members(_ layout: CollectionLayout?) -> [(String, JSONValue)] {
        layout?.columns.map { ($0.name, content(of: $0).json) } ?? allMembers(namedBy: nil)
    }

    /// The id, `created_at` and all fields that the record has. A field that the layout renames has its new name.
    fileprivate func allMembers(namedBy layout: CollectionLayout?) -> [(String, JSONValue)] {
        let declared = layout?.fields ?? []
        let values = fields.compactMap { field -> (String, JSONValue)? in
            let stored = String(decoding: field.name, as: UTF8.self)
            let name = (declared + [.expiresAt]).first { $0.storedName == field.name }?.name
            // A field of the user may have the name under which the expiry shows.
            if field.name == Self.expiryName, self[ArraySlice(CollectionLayout.Column.expiresAt.name.utf8)] != .null {
                return nil
            }
            guard name != nil || !declared.contains(where: { $0.name == stored }) else { return nil }
            return (name ?? stored, field.value.content?.json ?? .null)
        }
        return [CollectionLayout.Column.id, .createdAt].map { ($0.name, content(of: $0).json) } + values
    }
}

extension ByteBuffer {
    /// One line of JSON for each record.
    package init(lines rows: [EncodedRow], _ layout: CollectionLayout?) { self.init(rows) { $0.members(layout) } }

    /// One line for each rescued record, with the member `_collection` and all its fields.
    package init(rescued rows: [EncodedRow], _ layouts: [CollectionLayout]) {
        self.init(rows) { record in
            let name = record.key.collection
            return [(UserRecord.collectionMember, .string(name))]
                + record.allMembers(namedBy: layouts.first { $0.name == name })
        }
    }

    private init(_ rows: [EncodedRow], members: (UserRecord) -> [(String, JSONValue)]) {
        self.init()
        for record in rows.compactMap(\.record) {
            writeJSON(JSONValue.object(JSONObject(members(record))))
            writeStaticString("\n")
        }
    }
}
