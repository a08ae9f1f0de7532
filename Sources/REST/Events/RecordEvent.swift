internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import NIOCore

/// A change of a record in a declared collection. Each reader's filter decides what it means for that reader.
final class RecordEvent: ServerEvent {
    let resource: RecordResource
    /// The values of the layout's columns before and after the change; `nil`: there was no record, or is none.
    let old: [FieldValue.Content]?
    let new: [FieldValue.Content]?
    let byteCount: Int
    private let isLocal: Bool
    private let origin: String?

    /// `origin`: as in `FeedEvent`.
    init(_ change: RecordChange, in resource: RecordResource, origin: String?) {
        (self.resource, self.origin, isLocal) = (resource, origin, change.origin == nil)
        old = change.old.map(resource.values)
        new = change.new.map(resource.values)
        byteCount = [old, new].compactMap(\.self).joined().reduce(192) { sum, value in
            switch value {
            case .string(let text), .json(let text): sum + 32 + text.utf8.count
            default: sum + 24
            }
        }
    }

    var name: StaticString { old == nil ? "created" : new == nil ? "deleted" : "updated" }

    func writeData(to buffer: inout ByteBuffer) {
        buffer.writeStaticString(#"{"record":"#)
        resource.form.write(new ?? old ?? [], to: &buffer)
        buffer.writeStaticString(isLocal ? #","local":true"# : #","local":false"#)
        if let origin {
            buffer.writeStaticString(#","origin":"#)
            buffer.writeJSON(origin)
        }
        buffer.writeStaticString("}")
    }
}
