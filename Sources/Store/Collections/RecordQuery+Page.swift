package import ACSReplicatedData

extension RecordQuery {
    /// The rows of a page, and where the next one begins. Its strings share one buffer, since most go straight into JSON.
    package struct Page: Sendable {
        /// The value of one column in one row. It has no references, so copying and freeing cells costs nothing.
        package enum Cell: Sendable {
            case null
            case boolean(Bool)
            case integer(Int64)
            case number(Double)
            /// A range of `texts`. Another program may have written bytes that are not UTF-8.
            case string(Range<Int>)
            case json(Range<Int>)
            /// A text in the standard form of times, which JSON shows as it is. An invalid time counts as a string.
            case timestamp(Range<Int>)
        }

        /// The values of the query's `columns`, row after row.
        package private(set) var cells: [Cell] = []
        /// Has the bytes of all strings.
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
            texts.reserveCapacity(32 * cells.capacity)
        }

        /// The values of the query's `columns`, for each record.
        package var rows: [[FieldValue.Content]] { (0..<rowCount).map(row) }

        /// One of `rows`.
        package func row(_ index: Int) -> [FieldValue.Content] {
            cells[(index * types.count)...].prefix(types.count).map(content)
        }

        /// The values at one place of all `rows`.
        package func column(_ index: Int) -> [FieldValue.Content] {
            (0..<rowCount).map { content(of: cells[$0 * types.count + index]) }
        }

        /// The approximate memory of the page.
        package var memoryBytes: Int { texts.count + cells.count * MemoryLayout<Cell>.stride }

        /// The value of one of `cells`.
        package func content(of cell: Cell) -> FieldValue.Content {
            switch cell {
            case .string(let range): .string(String(decoding: texts[range], as: UTF8.self))
            case .json(let range): .json(String(decoding: texts[range], as: UTF8.self))
            case .timestamp(let range):
                if let time = texts[range].withUnsafeBufferPointer({ Timestamp.parse($0) }) {
                    .timestamp(milliseconds: time)
                } else {
                    content(of: .string(range))
                }
            case .null: .null
            case .boolean(let value): .boolean(value)
            case .integer(let value): .integer(value)
            case .number(let value): .number(value)
            }
        }

        /// Adds the row that the statement is on.
        mutating func append(_ row: borrowing Statement) {
            for column in 0..<types.count {
                let cell: Cell = read(Int32(column), of: row, as: types[column])
                switch cell {
                case .string(let range), .json(let range): byteCount += range.count
                case .null, .boolean, .integer, .number, .timestamp: byteCount += 8
                }
                cells.append(cell)
            }
            rowCount += 1
        }

        @inline(__always)
        private mutating func read(_ column: Int32, of row: borrowing Statement, as type: FieldType) -> Cell {
            let start: Int = texts.count
            if type == .string || type == .timestamp, row.appendText(column, to: &texts) {
                let range: Range<Int> = start..<texts.count
                if type == .string { return .string(range) }
                if texts.withUnsafeBufferPointer({ Timestamp.hasStandardForm(UnsafeBufferPointer(rebasing: $0[range])) }
                ) {
                    return .timestamp(range)
                }
                texts.removeLast(range.count)
            }
            switch row.content(column, as: type) {
            case .null: return .null
            case .boolean(let value): return .boolean(value)
            case .integer(let value): return .integer(value)
            case .number(let value): return .number(value)
            case .string(let text): return .string(keep(text))
            case .json(let text): return .json(keep(text))
            case .timestamp(let milliseconds): return .timestamp(keep(Timestamp.format(milliseconds)))
            }
        }

        private mutating func keep(_ text: String) -> Range<Int> {
            texts += text.utf8
            return (texts.count - text.utf8.count)..<texts.count
        }

        /// The cells as bytes, for this process alone. Each is a tag, and eight bytes for its number or the length of its
        /// text, which follows.
        var encoded: [UInt8] {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(9 + 9 * cells.count + texts.count)
            func put(_ type: FieldType?, _ number: Int64) {
                bytes.append(type?.rawValue ?? 0)
                withUnsafeBytes(of: number) { bytes.append(contentsOf: $0) }
            }
            func put(_ type: FieldType, text: some Collection<UInt8>) {
                put(type, Int64(text.count))
                bytes.append(contentsOf: text)
            }
            put(nil, Int64(rowCount))
            for cell in cells {
                switch cell {
                case .string(let range): put(.string, text: texts[range])
                case .json(let range): put(.json, text: texts[range])
                case .timestamp(let range): put(.timestamp, text: texts[range])
                case .null: put(nil, 0)
                case .boolean(let value): put(.boolean, value ? 1 : 0)
                case .integer(let value): put(.integer, value)
                case .number(let value): put(.number, Int64(bitPattern: value.bitPattern))
                }
            }
            return bytes
        }

        /// A page without `next`, from its `encoded`.
        init(_ query: RecordQuery, encoded bytes: [UInt8]) {
            (types, texts, byteCount) = (query.columns.map(\.type), bytes, bytes.count)
            var place: Int = 0
            func take() -> (type: FieldType?, number: Int64) {
                defer { place += 9 }
                let number: Int64 = bytes.withUnsafeBytes {
                    $0.loadUnaligned(fromByteOffset: place + 1, as: Int64.self)
                }
                return (FieldType(rawValue: bytes[place]), number)
            }
            rowCount = Int(take().number)
            cells.reserveCapacity(rowCount * types.count)
            while place < bytes.count {
                let (type, number) = take()
                switch type {
                case nil: cells.append(.null)
                case .boolean: cells.append(.boolean(number == 1))
                case .integer: cells.append(.integer(number))
                case .number: cells.append(.number(Double(bitPattern: UInt64(bitPattern: number))))
                case .string, .json, .timestamp:
                    let range: Range<Int> = place..<place + Int(number)
                    cells.append(type == .string ? .string(range) : type == .json ? .json(range) : .timestamp(range))
                    place = range.upperBound
                }
            }
        }
    }
}
