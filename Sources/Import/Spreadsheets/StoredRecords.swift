internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ACSStore
package import NIOCore

/// The ids of a table, and the node's records that they may stand for. All of it lies in a temporary file.
package struct StoredRecords {
    /// The first character of a key.
    private enum Part: String {
        /// By the id of a row: the numbers of the rows that have it.
        case rows = "r"
        /// The likenesses of those ids, where they differ from the id.
        case likenesses = "l"
        /// By id: the line of an export.
        case lines = "e"
        /// By likeness: the stored ids that differ from it.
        case ids = "i"
    }

    /// A row is compared with so many records whose ids are like its own.
    private static let maxAlikeCount: Int = 64

    private let map: ScratchMap
    private var splitter = LineSplitter()
    /// The ids of the rows, as the elements of a JSON array; `nil`: they are too many for a request.
    private var wanted: ByteBuffer? = ByteBuffer()
    private var wantedCount: Int = 0
    private var wantsNullWords: Bool = false

    /// Reads the ids of a table, up to its first fault. `nil`: it has no rows.
    package init?(forRowsOf file: inout CollectionFile) throws {
        map = try ScratchMap()
        do {
            while let id = try file.nextIDCell() { try expect(id, inRow: file.count) }
        } catch is RecordFault {
            // The import will stop at the same fault.
        }
        guard file.count > 0 else { return nil }
    }

    /// The body for `Operation.exportAlikeRecords`, whose answer has all that the rows may stand for. `nil`: the table is so
    /// long that it needs the whole export.
    package var request: ByteBuffer? {
        guard let wanted else { return nil }
        var body: ByteBuffer = ByteBuffer(staticString: #"{"like":["#)
        body.writeImmutableBuffer(wanted)
        body.writeStaticString("]}")
        return body
    }

    /// Takes the next piece of the collection's export.
    package mutating func add(_ piece: ByteBuffer) throws {
        for line in splitter.lines(endingIn: piece) { try add(line) }
    }

    private mutating func expect(_ id: String, inRow number: Int) throws {
        try insert(String(number), .rows, id)
        let likeness: String = SavedCell.likeness(of: id)
        if likeness != id { try insert("", .likenesses, likeness) }
        want(id)
        // The node does not know that these words are alike.
        guard likeness.isEmpty, !exchange(&wantsNullWords, with: true) else { return }
        for word in FieldConversion.nullWords { want(word) }
    }

    private mutating func want(_ id: String) {
        if wantedCount > 0 { wanted?.writeStaticString(",") }
        wanted?.writeJSON(id)
        wantedCount += 1
        let limit: (idCount: Int, bytes: Int) = Operation.maximumAlike
        if wantedCount > limit.idCount || wanted?.readableBytes ?? 0 > limit.bytes - #"{"like":[]}"#.utf8.count {
            wanted = nil
        }
    }

    /// Keeps a line of an export, if a row may stand for it.
    private func add(_ line: ArraySlice<UInt8>) throws {
        // A short table needs few of the lines, so only the id is parsed here. It is the first member.
        let start: ArraySlice<UInt8> = line.dropFirst(#"{"id":"#.utf8.count)
        guard let id = JSONReader.leadingString(of: start)?.text else {
            throw CommandFailure("a line of the export cannot be read")
        }
        let likeness: String = SavedCell.likeness(of: id)
        guard try rowCount(with: likeness) > 0 || !texts(.likenesses, likeness, limit: 1).isEmpty else { return }
        try insert(String(decoding: line, as: UTF8.self), .lines, id)
        if likeness != id { try insert(id, .ids, likeness) }
    }

    /// 0, 1, or 2 for more.
    func rowCount(with id: String) throws -> Int { try texts(.rows, id, limit: 2).count }

    func record(_ id: String) throws -> JSONObject? {
        guard let line = try texts(.lines, id, limit: 1).first,
            case .object(let record)? = try? JSONValue(parsing: line.utf8, maximumValueCount: .max)
        else { return nil }
        return record
    }

    /// The ids that a cell may stand for. Not each of them has a record.
    func ids(like cell: String) throws -> [String] {
        let likeness: String = SavedCell.likeness(of: cell)
        return try texts(.ids, likeness, limit: Self.maxAlikeCount) + [likeness]
    }

    private func insert(_ text: String, _ part: Part, _ key: String) throws {
        try map.insert(text, at: part.rawValue + key)
    }

    private func texts(_ part: Part, _ key: String, limit: Int) throws -> [String] {
        try map.texts(at: part.rawValue + key, limit: limit)
    }
}
