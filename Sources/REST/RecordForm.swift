internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import NIOCore

/// Writes records with the same columns as JSON objects.
struct RecordForm: Sendable {
    /// What comes before each value.
    private let names: [[UInt8]]

    private static let ofTodos: RecordForm = RecordForm(["id", "extern_id", "todo", "completed", "created_at"])

    /// No name of a column needs an escape.
    init(_ columns: [String]) {
        names = columns.enumerated().map { Array((($0 == 0 ? "{\"" : ",\"") + $1 + "\":").utf8) }
    }

    /// Needs no array of values, since lists have many todos.
    static func write(_ todo: Todo, to text: inout ByteBuffer) {
        let names: [[UInt8]] = ofTodos.names
        text.write(.integer(todo.id), after: names[0])
        text.write(.string(todo.externID), after: names[1])
        text.write(.string(todo.text), after: names[2])
        text.write(.boolean(todo.isCompleted), after: names[3])
        text.write(.timestamp(milliseconds: todo.createdAtMilliseconds), after: names[4])
        text.writeStaticString("}")
    }

    /// Takes a value for each column.
    func write(_ values: [FieldValue.Content], to text: inout ByteBuffer) {
        for index in values.indices { text.write(values[index], after: names[index]) }
        text.writeStaticString("}")
    }

    /// Writes one row of a page.
    func write(row: Int, of page: RecordQuery.Page, to text: inout ByteBuffer) {
        page.texts.withUnsafeBufferPointer { texts in
            for index in names.indices {
                let cell: RecordQuery.Page.Cell = page.cells[row * names.count + index]
                if case .string(let range) = cell, UnsafeBufferPointer(rebasing: texts[range]).isPlainASCII {
                    text.write(quoting: UnsafeBufferPointer(rebasing: texts[range]), after: names[index])
                } else {
                    text.write(page.content(of: cell), after: names[index])
                }
            }
        }
        text.writeStaticString("}")
    }
}

extension ByteBuffer {
    /// Writes a member of an object. The usual values are one write, since lists have many of them.
    fileprivate mutating func write(_ value: FieldValue.Content, after name: [UInt8]) {
        switch value {
        case .string(let text): withEscaped(text) { write(quoting: $0, after: name) }
        case .timestamp(let milliseconds):
            write(name, room: Timestamp.byteCount + 2) {
                $0.put("\"")
                $0.put(milliseconds: milliseconds)
                $0.put("\"")
            }
        case .boolean(let value): write(name, room: 5) { $0.put(value ? "true" : "false") }
        case .integer(let value) where value >= 0: write(name, room: 19) { $0.put(value) }
        case .null, .integer, .number, .json:
            writeBytes(name)
            writeJSON(value.json)
        }
    }

    fileprivate mutating func write(quoting text: UnsafeBufferPointer<UInt8>, after name: [UInt8]) {
        write(name, room: text.count + 2) {
            $0.put("\"")
            $0.put(text)
            $0.put("\"")
        }
    }

    private mutating func write(_ name: [UInt8], room: Int, _ body: (inout OutputBytes) -> Void) {
        writeWithUnsafeMutableBytes(minimumWritableBytes: name.count + room) { bytes in
            var output = OutputBytes(bytes)
            name.withUnsafeBufferPointer { output.put($0) }
            body(&output)
            return output.count
        }
    }
}
