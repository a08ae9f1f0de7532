internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
package import ACSReplication
package import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

extension UserRecord {
    /// The id, `created_at` and the fields of the layout.
    func members(_ layout: CollectionLayout) -> [(String, JSONValue)] {
        layout.columns.map { ($0.name, content(of: $0).json) }
    }

    /// All fields that the record has. A field that the layout renames has its new name. One whose name is taken is left out.
    fileprivate func allFields(namedBy layout: CollectionLayout?) -> [ExportedRecord.Shown] {
        let declared = layout?.fields ?? []
        return fields.compactMap { field -> ExportedRecord.Shown? in
            let stored = String(decoding: field.name, as: UTF8.self)
            let name = (declared + [.expiresAt]).first { $0.storedName == field.name }?.name
            // A field of the user may have the name under which the expiry shows.
            if field.name == Self.expiryName, self[ArraySlice(CollectionLayout.Column.expiresAt.name.utf8)] != .null {
                return nil
            }
            guard name != nil || !(declared + [.id, .createdAt]).contains(where: { $0.name == stored }) else {
                return nil
            }
            return (name ?? stored, field.name, field.value.content ?? .null)
        }
    }
}

extension ByteBuffer {
    /// One line of JSON for each record. Without a layout it shows all fields, under their stored names.
    package init(lines rows: [EncodedRow], _ layout: CollectionLayout?) {
        self.init()
        for record in rows.compactMap(\.record) {
            let shown: [ExportedRecord.Shown]? = layout?.fields.map { ($0.name, $0.storedName, record.content(of: $0)) }
            ExportedRecord(record)?.write(showing: shown ?? record.allFields(namedBy: nil), to: &self)
            writeStaticString("\n")
        }
    }

    /// One line for each rescued record, with the member `_collection` and all its fields.
    package init(rescued rows: [EncodedRow], _ layouts: [CollectionLayout]) {
        self.init()
        for record in rows.compactMap(\.record) {
            let name: String = record.key.collection
            ExportedRecord(record)?.write(
                showing: record.allFields(namedBy: layouts.first { $0.name == name }),
                after: [(UserRecord.collectionMember, .string(name))], to: &self)
            writeStaticString("\n")
        }
    }
}
