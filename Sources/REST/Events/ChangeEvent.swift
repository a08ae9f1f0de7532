internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import NIOCore

/// A change of a todo, or of a record in a declared collection. For a record, each reader's filter decides what it means.
final class ChangeEvent: ServerEvent {
    /// `nil` for a todo.
    let resource: RecordResource?
    /// The values of a record's columns before and after the change; `nil`: there was no record, or is none.
    let old: [FieldValue.Content]?
    let new: [FieldValue.Content]?
    let name: StaticString
    let byteCount: Int
    private let todo: Todo?
    private let isLocal: Bool
    private let origin: String?

    /// `origin`: the name of the node that has made the change; `nil`: this node does not know the name.
    init(_ change: ItemChange, in resource: RecordResource?, origin: String?) {
        (self.resource, self.origin, isLocal) = (resource, origin, change.origin == nil)
        name = change.old == nil ? "created" : change.new == nil ? "deleted" : "updated"
        todo = if case .todo(let todo)? = change.new ?? change.old { todo } else { nil }
        old = change.old?.record.flatMap { resource?.values(of: $0) }
        new = change.new?.record.flatMap { resource?.values(of: $0) }
        byteCount = [old, new].compactMap(\.self).joined().reduce(todo.map { Item.todo($0).byteCount } ?? 192) {
            sum, value in
            switch value {
            case .string(let text), .json(let text): sum + 32 + text.utf8.count
            default: sum + 24
            }
        }
    }

    func writeData(to buffer: inout ByteBuffer) { writeData(of: new ?? old ?? [], to: &buffer) }

    /// The data with these values of the record.
    func writeData(of values: [FieldValue.Content], to buffer: inout ByteBuffer) {
        buffer.writeStaticString(todo == nil ? #"{"record":"# : #"{"todo":"#)
        if let todo { RecordForm.write(todo, to: &buffer) } else { resource?.form.write(values, to: &buffer) }
        buffer.writeStaticString(isLocal ? #","local":true"# : #","local":false"#)
        if let origin {
            buffer.writeStaticString(#","origin":"#)
            buffer.writeJSON(origin)
        }
        buffer.writeStaticString("}")
    }
}
