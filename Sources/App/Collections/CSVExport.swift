internal import ACSAPIValues
internal import ACSREST
internal import ACSReplication
internal import ACSStore
internal import NIOCore

/// Turns the lines of an export into a table, piece by piece.
struct CSVExport {
    private let names: [String]
    private let form: CSVForm
    private var splitter: LineSplitter = LineSplitter()

    /// `layout`: `nil` for todos.
    init(_ layout: CollectionLayout?) {
        let columns: [(name: String, isJSON: Bool)] =
            layout?.columns.map { ($0.name, $0.type == .json) }
            ?? ["extern_id", "todo", "completed", "created_at"].map { ($0, false) }
        (names, form) = (columns.map(\.name), CSVForm(columns))
    }

    var header: ByteBuffer { ByteBuffer(string: form.header) }

    /// The rows of the lines that end in this piece.
    mutating func rows(of piece: ByteBuffer) throws -> ByteBuffer {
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
