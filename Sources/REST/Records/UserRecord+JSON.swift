internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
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
        return values.compactMap { field -> ExportedRecord.Shown? in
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
    /// The lines of an export. A record shows the fields of its layout; without one all fields, under their stored names. A
    /// rescued record has the member `_collection`, and all its fields.
    package init(
        lines items: [Item], _ layouts: [CollectionLayout], areRescued: Bool = false, omitsHidden: Bool = false
    ) {
        self.init()
        var current: (collection: String, layout: CollectionLayout?, hidden: HiddenValues?) = ("", nil, nil)
        for item in items {
            switch item {
            case .todo(let todo):
                writeJSON([
                    "extern_id": .string(todo.externID), "todo": .string(todo.text),
                    "completed": .boolean(todo.isCompleted),
                    "created_at": .string(Timestamp.format(todo.createdAtMilliseconds)),
                ])
            case .record(let record):
                let name: String = record.key.collection
                if name != current.collection {
                    let layout: CollectionLayout? = layouts.first { $0.name == name }
                    current = (name, layout, layout.map(HiddenValues.init))
                }
                let layout: CollectionLayout? = current.layout
                let mayHide: Bool = current.hidden?.mayBe(in: record) ?? true
                let shown: [ExportedRecord.Shown]? =
                    areRescued
                    ? nil
                    : layout?.fields.map {
                        let isHidden: Bool = mayHide && $0.hides(record[$0.storedName])
                        return ($0.name, $0.storedName, isHidden ? .null : record.content(of: $0))
                    }
                var exported: ExportedRecord? = ExportedRecord(record)
                if omitsHidden, let layout {
                    if mayHide { exported?.values.removeAll(where: layout.hides) }
                    exported?.nullNames.removeAll { name in !layout.fields.contains { $0.storedName == name } }
                }
                exported?.write(
                    showing: shown ?? record.allFields(namedBy: layout),
                    after: areRescued ? [(UserRecord.collectionMember, .string(name))] : [], to: &self)
            }
            writeStaticString("\n")
        }
    }
}
