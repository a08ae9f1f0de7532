internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import NIOCore

/// Writes records with the same columns as JSON objects.
struct RecordForm: Sendable {
    /// What comes before each value, as ranges of `bytes`.
    private var names: [Range<Int>] = []
    private var bytes: [UInt8] = []

    private static let ofTodos: RecordForm = RecordForm(["id", "extern_id", "todo", "completed", "created_at"])

    /// No name of a column needs an escape.
    init(_ columns: [String]) {
        for column in columns {
            let start: Int = bytes.count
            bytes += "\(start == 0 ? "{" : ",")\"\(column)\":".utf8
            names.append(start..<bytes.count)
        }
    }

    /// Needs no array of values, since lists have many todos.
    static func write(_ todo: Todo, to text: inout ByteBuffer) {
        let (names, bytes): ([Range<Int>], [UInt8]) = (ofTodos.names, ofTodos.bytes)
        text.write(.integer(todo.id), after: bytes[names[0]])
        text.write(.string(todo.externID), after: bytes[names[1]])
        text.write(.string(todo.text), after: bytes[names[2]])
        text.write(.boolean(todo.isCompleted), after: bytes[names[3]])
        text.write(.timestamp(milliseconds: todo.createdAtMilliseconds), after: bytes[names[4]])
        text.writeStaticString("}")
    }

    /// Takes a value for each column.
    func write(_ values: [FieldValue.Content], to text: inout ByteBuffer) {
        for index in values.indices { text.write(values[index], after: bytes[names[index]]) }
        text.writeStaticString("}")
    }

    /// Writes what the columns show of a living record. A plain text needs no `String`.
    func write(_ record: UserRecord, _ columns: [CollectionLayout.Column], to text: inout ByteBuffer) {
        for index in columns.indices {
            let name: ArraySlice<UInt8> = bytes[names[index]]
            if columns[index].type == .string, !columns[index].storedName.isEmpty,
                case let value = record[columns[index].storedName], value.type == .string,
                value.bytes.withUnsafeBufferPointer({ $0.isPlainASCII })
            {
                value.bytes.withUnsafeBufferPointer { text.write(quoting: $0, after: name) }
            } else {
                text.write(record.content(of: columns[index]), after: name)
            }
        }
        text.writeStaticString("}")
    }

    /// Writes one row of a page. A write to a buffer costs more than a value, so each takes as many cells as it can.
    func write(row: Int, of page: RecordQuery.Page, to text: inout ByteBuffer) {
        let first: Int = row * names.count
        var (column, isWritten): (Int, Bool) = (0, true)
        /// With room for the closing brace.
        func room(_ column: Int) -> Int { names[column].count + page.cells[first + column].room + 1 }
        while column < names.count {
            text.writeWithUnsafeMutableBytes(minimumWritableBytes: room(column)) { free in
                var output: OutputBytes = OutputBytes(free)
                repeat {
                    bytes.withUnsafeBufferPointer { output.put(UnsafeBufferPointer(rebasing: $0[names[column]])) }
                    isWritten = page.texts.withUnsafeBufferPointer { output.put(page.cells[first + column], in: $0) }
                    column += 1
                } while isWritten && column < names.count && room(column) <= output.freeCount
                if isWritten, column == names.count { output.put("}") }
                return output.count
            }
            if !isWritten { text.write(page.content(of: page.cells[first + column - 1]), after: []) }
        }
        if !isWritten { text.writeStaticString("}") }
    }
}

extension RecordQuery.Page.Cell {
    /// Most bytes that `OutputBytes.put` writes for the cell.
    fileprivate var room: Int {
        switch self {
        case .string(let range), .timestamp(let range): range.count + 2
        case .null, .boolean, .integer, .number, .json: 19
        }
    }
}

extension OutputBytes {
    /// Returns `false`, and writes nothing, for a value that needs the general writer of JSON.
    @inline(__always)
    fileprivate mutating func put(_ cell: RecordQuery.Page.Cell, in texts: UnsafeBufferPointer<UInt8>) -> Bool {
        switch cell {
        case .string(let range), .timestamp(let range):
            let text: UnsafeBufferPointer<UInt8> = .init(rebasing: texts[range])
            guard text.isPlainASCII else { return false }
            put("\"")
            put(text)
            put("\"")
        case .null: put("null")
        case .boolean(let value): put(value ? "true" : "false")
        case .integer(let value) where value >= 0: put(value)
        case .integer, .number, .json: return false
        }
        return true
    }
}

extension ByteBuffer {
    /// Writes a member of an object. The usual values are one write, since lists have many of them.
    fileprivate mutating func write(_ value: FieldValue.Content, after name: ArraySlice<UInt8>) {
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

    fileprivate mutating func write(quoting text: UnsafeBufferPointer<UInt8>, after name: ArraySlice<UInt8>) {
        write(name, room: text.count + 2) {
            $0.put("\"")
            $0.put(text)
            $0.put("\"")
        }
    }

    private mutating func write(_ name: ArraySlice<UInt8>, room: Int, _ body: (inout OutputBytes) -> Void) {
        writeWithUnsafeMutableBytes(minimumWritableBytes: name.count + room) { bytes in
            var output = OutputBytes(bytes)
            name.withUnsafeBufferPointer { output.put($0) }
            body(&output)
            return output.count
        }
    }
}
