package import ACSReplication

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
            texts.reserveCapacity(16 * cells.capacity)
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
        package var memoryBytes: Int { byteCount + cells.count * MemoryLayout<Cell>.stride }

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

        /// The cells as bytes, for this process alone. Each is a tag, and eight bytes for its number or the length of its
        /// text, which follows.
        var encoded: [UInt8] {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(1 + 9 * cells.count + byteCount)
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
                case .other(.string(let text)): put(.string, text: text.utf8)
                case .other(.json(let text)): put(.json, text: text.utf8)
                case .other(.null): put(nil, 0)
                case .other(.boolean(let value)): put(.boolean, value ? 1 : 0)
                case .other(.integer(let value)): put(.integer, value)
                case .other(.number(let value)): put(.number, Int64(bitPattern: value.bitPattern))
                case .other(.timestamp(let milliseconds)): put(.timestamp, milliseconds)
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
                case nil: cells.append(.other(.null))
                case .boolean: cells.append(.other(.boolean(number == 1)))
                case .integer: cells.append(.other(.integer(number)))
                case .number: cells.append(.other(.number(Double(bitPattern: UInt64(bitPattern: number)))))
                case .timestamp: cells.append(.other(.timestamp(milliseconds: number)))
                case .string, .json:
                    let range: Range<Int> = place..<place + Int(number)
                    cells.append(
                        type == .string ? .string(range) : .other(.json(String(decoding: bytes[range], as: UTF8.self))))
                    place = range.upperBound
                }
            }
        }
    }
}
