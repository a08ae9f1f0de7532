package import Replication

extension RecordQuery {
    /// The rows of a page, and where the next one begins. Its strings share one buffer, since most go straight into JSON.
    package struct Page: Sendable {
        /// The value of one column in one row.
        package enum Cell: Sendable {
            /// A range of `texts`. Another program may have written bytes that are not UTF-8.
            case string(Range<Int>)
            case other(FieldValue.Content)
        }

        /// The values of the query's `columns`, row after row.
        package private(set) var cells: [Cell] = []
        /// The bytes of all strings.
        package private(set) var texts: [UInt8] = []
        /// The number of records.
        package private(set) var rowCount: Int = 0
        /// The `cursor` of the next page; `nil`: no record follows.
        package internal(set) var next: [FieldValue.Content]?
        /// The size of the values.
        private(set) var byteCount: Int = 0
        private let types: [FieldType]

        init(_ query: RecordQuery) {
            types = query.columns.map(\.type)
            cells.reserveCapacity(min(query.limit, 128) * types.count)
            texts.reserveCapacity(16 * cells.capacity)
        }

        /// The values of the query's `columns`, for each record.
        package var rows: [[FieldValue.Content]] {
            (0..<rowCount).map { cells[($0 * types.count)...].prefix(types.count).map(content) }
        }

        /// The value of one of `cells`.
        package func content(of cell: Cell) -> FieldValue.Content {
            switch cell {
            case .string(let range): .string(String(decoding: texts[range], as: UTF8.self))
            case .other(let content): content
            }
        }

        /// Adds the row that the statement is on.
        mutating func append(_ row: borrowing Statement) {
            for (column, type) in zip(Int32(0)..., types) {
                let start: Int = texts.count
                if type == .string, row.appendText(column, to: &texts) {
                    cells.append(.string(start..<texts.count))
                    byteCount += texts.count - start
                    continue
                }
                let value: FieldValue.Content = row.content(column, as: type)
                switch value {
                case .string(let text), .json(let text): byteCount += text.utf8.count
                default: byteCount += 8
                }
                cells.append(.other(value))
            }
            rowCount += 1
        }
    }
}
