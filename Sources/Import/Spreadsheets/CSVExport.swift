internal import ACSAPIValues
internal import ACSCommands
internal import ACSREST
internal import ACSReplicatedData
package import ACSStore
package import NIOCore

/// Turns the lines of an export into a table, piece by piece.
package struct CSVExport {
    private let names: [String]
    private let form: CSVForm
    private var splitter: LineSplitter = LineSplitter()

    /// `layout`: `nil` for todos.
    package init(_ layout: CollectionLayout?) {
        let columns: [(name: String, isJSON: Bool)] =
            layout?.columns.map { ($0.name, $0.type == .json) }
            ?? ["extern_id", "todo", "completed", "created_at"].map { ($0, false) }
        (names, form) = (columns.map(\.name), CSVForm(columns))
    }

    /// The first line of the table.
    package var header: ByteBuffer { ByteBuffer(string: form.header) }

    /// The rows of the lines that end in this piece.
    package mutating func rows(of piece: ByteBuffer) throws -> ByteBuffer {
        var rows: ByteBuffer = ByteBuffer()
        for line in splitter.lines(endingIn: piece) {
            guard case .object(let record)? = try? JSONValue(parsing: line, maximumValueCount: .max) else {
                throw CommandFailure("a line of the export cannot be read")
            }
            form.write(names.map { record[$0] ?? .null }, to: &rows)
        }
        return rows
    }
}
