internal import ACSAPIValues
internal import ACSOperations

/// Reads JSON objects that follow each other, with any layout, alone or in arrays. This type finds the extent of each
/// object; the API's strict parser reads it.
struct JSONReader {
    private let input: TextInput
    private let names: FieldNames
    /// The brackets that must still come, the last one first, and the line of the array that they close.
    private var closers: [UInt8] = []
    private var arrayLine = 0
    private let isJSONLines: Bool
    /// For a collection: what the object around the present records is like, and the offset of its end.
    private var wrapper: (isKeyed: Bool, end: Int, path: [String])?
    /// Whether the next object outside of any array may hold records.
    private var expectsWrapper: Bool
    private var hasRecords: Bool = false
    /// If the only record so far is in an array, and has an array of objects itself: the command that picks that.
    private var unwrapping: String?

    /// What was left out or guessed so far, as sentences.
    private(set) var notes: [String] = []

    init(_ input: TextInput, names: FieldNames, dialect: Dialect) {
        (self.input, self.names, isJSONLines, expectsWrapper) = (
            input, names, dialect.isJSONLines, names.isOfCollection
        )
    }

    /// Whether a file that begins with `text` is JSON. The title of a table may begin with `[Draft]`.
    static func recognizes(_ text: ArraySlice<UInt8>) -> Bool {
        let text = skipFiller(text)
        guard text.first == UInt8(ascii: "[") else { return text.first == UInt8(ascii: "{") }
        let elements: ArraySlice<UInt8> = skipFiller(text.dropFirst())
        if elements.first.map("{[]\"".utf8.contains) ?? true { return true }
        // Numbers and nulls, up to an object or to the end of the file. A table goes on behind a title such as `[2026]`.
        let rest: ArraySlice<UInt8> = elements.drop(while: "0123456789+-.eEnul, \t\r\n".utf8.contains)
        if rest.first == UInt8(ascii: "]") { return skipFiller(rest.dropFirst()).isEmpty }
        return rest.isEmpty || rest.first == UInt8(ascii: "{")
    }

    mutating func next() throws -> Record? {
        while true {
            guard let first = try input.skipJSONFiller() else {
                if let unwrapping { notes = [Self.oneRecordNote(advising: unwrapping)] }
                guard !closers.isEmpty else { return nil }
                throw RecordFault(
                    line: input.line, "the file is cut off: the array that begins in line \(arrayLine) has no end")
            }
            if first == closers.last {
                closers.removeLast()
                try input.skip(to: input.offset + 1)
                if let end = wrapper.take()?.end { try input.skip(to: end) }
            } else if closers.isEmpty, let (end, brackets) = opening(try input.window()) {
                (closers, arrayLine) = (Array(brackets.utf8), input.line)
                input.advance(to: end)
            } else if closers.isEmpty, expectsWrapper, first == UInt8(ascii: "{") {
                expectsWrapper = try enterWrapper()
            } else if wrapper?.isKeyed == true {
                return try keyedRecord()
            } else if closers.last == UInt8(ascii: "}") {
                throw RecordFault(
                    line: input.line, "expected '}' after the array, found \(try nextText)")
            } else if first == UInt8(ascii: "{") {
                return try record()
            } else {
                let command: String = JQCommand.makingObjects(of: wrapper?.path ?? [])
                let advice: String = names.isOfCollection && !closers.isEmpty ? ". Make objects with \(command)" : ""
                throw RecordFault(
                    line: input.line, "expected a JSON object, found \(try nextText)\(advice)")
            }
        }
    }

    /// For a message. A window that is kept while the input reads on would keep a copy of its text.
    private var nextText: String {
        get throws { RecordFault.quote(lineOf: try input.window()) }
    }

    /// The JSON string with which `text` begins, and the index behind it.
    static func leadingString(of text: ArraySlice<UInt8>) -> (text: String, end: Int)? {
        guard text.first == .quote else { return nil }
        var end: Int = text.startIndex + 1
        while end < text.endIndex, text[end] != .quote { end += text[end] == UInt8(ascii: "\\") ? 2 : 1 }
        guard end < text.endIndex, case .string(let string)? = try? JSONValue(parsing: text[...end]) else { return nil }
        return (string, end + 1)
    }

    private static func oneRecordNote(advising command: String?) -> String {
        guard let command else { return "Read the whole file as one record." }
        return "Read the whole file as one record. If an array in it holds the records, pick that, as with \(command)."
    }

    /// For an object that is too large to be read.
    private var wrapperHint: String {
        let command: String = names.isOfCollection ? JQCommand.makingObjects(of: ["NAME"]) : JQCommand.picking(["NAME"])
        return "If it holds the records in an array, pick that with \(command)"
    }

    /// The end of `[` or of `{"todos": [`, and the brackets that close it.
    private func opening(_ text: ArraySlice<UInt8>) -> (end: Int, closers: String)? {
        if text.first == UInt8(ascii: "[") { return (text.startIndex + 1, "]") }
        guard let list = names.list, !names.isOfCollection else { return nil }
        var rest = text
        for token in ["{", "\"", list, "\"", ":", "["] {
            rest = rest.drop { $0.isBlank || $0.isLineBreak }
            guard rest.starts(with: token.utf8) else { return nil }
            rest = rest.dropFirst(token.utf8.count)
        }
        return (rest.startIndex, "}]")
    }

    /// Looks ahead through the object in the window, and moves to the records in it. `false`: it is a record itself.
    private mutating func enterWrapper() throws -> Bool {
        let ahead: TextInput = TextInput(aheadOf: input)
        guard let outline = try JSONOutline(ahead, names: names) else { return false }
        let end: Int = ahead.offset
        let isAlone: Bool = try !hasRecords && !isJSONLines && ahead.skipJSONFiller() == nil
        guard let place = isAlone ? try outline.records(for: names) : outline.page(for: names, isJSONLines: isJSONLines)
        else {
            if isAlone, !outline.isOfExport {
                notes = [Self.oneRecordNote(advising: outline.likelyArray(for: names).map(JQCommand.makingObjects))]
            }
            return false
        }
        let isKeyed: Bool = place.outline.kind == .object
        let others: [String] = outline.members.map(\.name).filter { $0 != place.path.first ?? $0 }
        if notes.isEmpty,
            isKeyed || !others.isEmpty || !isAlone || place.path.count > 1 || !names.isList(place.outline.name)
        {
            let name: String = place.path.isEmpty ? "the object" : RecordFault.quote(place.path.joined(separator: "."))
            notes = [
                (isKeyed
                    ? "Read each member of \(name) as a record, with its name as the id"
                    : "Read the records in \(name)")
                    + (others.isEmpty ? "." : ", and ignored \(RecordFault.quoteEach(others)).")
            ]
        }
        try input.skip(to: place.outline.start)
        (closers, arrayLine) = ([UInt8(ascii: isKeyed ? "}" : "]")], input.line)
        (wrapper, hasRecords) = ((isKeyed, end, place.path), true)
        return true
    }

    /// The member's name is the id. In a record with another id, it becomes the field `key`.
    private mutating func keyedRecord() throws -> Record {
        guard let name = try input.takeJSONName(), try input.skipJSONFiller() == UInt8(ascii: "{") else {
            throw RecordFault(line: input.line, "expected a name and a JSON object")
        }
        var record: Record = try record()
        var heading: String = "id"
        if let id = record.fields.first(where: { ["id", "_id"].contains($0.name.lowercased()) }) {
            if id.value == .string(name) || id.value == .number(name) { return record }
            heading = "key"
            while record.fields.contains(where: { $0.name == heading }) { heading += "_" }
        }
        record.fields.insert(Record.Field(name: heading, value: .string(name)), at: 0)
        return record
    }

    private mutating func record() throws -> Record {
        var end: Int? = Self.endOfObject(try input.window())
        while end == nil, input.widen() { end = Self.endOfObject(try input.window()) }
        let window: ArraySlice<UInt8> = try input.window()
        let line: Int = input.line
        let text = window[..<(end ?? window.endIndex)]
        let value: JSONValue
        let maximumValueCount = input.maxSize > RecordReader.maxRecordBytes ? input.maxSize / 32 : nil
        do { value = try JSONValue(parsing: text, maximumValueCount: maximumValueCount) } catch {
            guard let error = error as? JSONSyntaxError else { throw RecordFault(line: line, "\(error)") }
            throw try fault(error, in: text, isWhole: end != nil)
        }
        guard case .object(let object) = value else { throw RecordFault(line: line, "expected a JSON object") }
        let fields = object.pairs.map { Record.Field(name: names.resolve($0.name), value: $0.value) }
        if let name = names.duplicate(in: fields.map(\.name)) {
            throw RecordFault(line: line, "the object has two spellings of \(RecordFault.quote(name))")
        }
        input.advance(to: text.endIndex)
        unwrapping = nil
        if !hasRecords, !closers.isEmpty, names.isOfCollection, let array = fields.first(where: Self.hasObjects) {
            unwrapping = JQCommand.picking([array.name], from: ".[0]")
        }
        hasRecords = true
        return Record(fields: fields, line: line, size: text.count)
    }

    private static func hasObjects(_ field: Record.Field) -> Bool {
        guard case .array(let values) = field.value else { return false }
        return values.contains { if case .object = $0 { true } else { false } }
    }

    private func fault(_ error: JSONSyntaxError, in text: ArraySlice<UInt8>, isWhole: Bool) throws(RecordFault)
        -> RecordFault
    {
        let index = min(text.startIndex + error.offset, text.endIndex)
        // The parser's offset is that of the token, which may begin a few bytes before the end.
        let isFull: Bool = error.message.hasPrefix("more than")
        if !isWhole, text.endIndex - index < "false".utf8.count || isFull && !input.hasMore {
            return RecordFault(
                line: input.line,
                input.hasMore
                    ? "the object is longer than \(input.sizeText). \(wrapperHint)"
                    : "the file is cut off: the object that begins here has no end")
        }
        if isWhole { try input.checkEncoding(upTo: text.endIndex) }
        guard !isFull else {
            return RecordFault(line: input.line, "the object has \(error.message). \(wrapperHint)")
        }
        let line = input.line(at: index)
        // The parser passes over line ends, except in a string.
        guard text[index...].first?.isLineBreak != true else {
            return RecordFault(line: line, "the line ends in the middle of a JSON value")
        }
        return RecordFault(
            line: input.line,
            "the object is not valid JSON: \(error.message)" + (line == input.line ? "" : " in line \(line)")
                + ", at \(RecordFault.quote(lineOf: text[index...]))")
    }

    /// The index behind the bracket that closes the first one; `nil`: there is none.
    private static func endOfObject(_ text: ArraySlice<UInt8>) -> Int? {
        var (depth, isInString, index) = (0, false, text.startIndex)
        while index < text.endIndex {
            switch text[index] {
            case .quote: isInString.toggle()
            case UInt8(ascii: "\\"): index += 1
            case UInt8(ascii: "{"), UInt8(ascii: "["): if !isInString { depth += 1 }
            case UInt8(ascii: "}"), UInt8(ascii: "]"): if !isInString { depth -= 1 }
            default: break
            }
            index += 1
            if depth == 0 { return index }
        }
        return nil
    }

    private static func skipFiller(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var rest = text
        while let end = endOfFiller(rest) { rest = rest[end...] }
        return rest
    }

    /// The end of the first thing in `text`, if it may stand between objects: white space, a comma, a byte order mark,
    /// the separator of RFC 7464, a comment up to the line end, or a code fence.
    fileprivate static func endOfFiller(_ text: ArraySlice<UInt8>) -> Int? {
        guard let first = text.first else { return nil }
        if first.isBlank || first.isLineBreak || first == UInt8(ascii: ",") || first == 0x1e {
            return text.startIndex + 1
        }
        if text.withoutByteOrderMark.count < text.count { return text.withoutByteOrderMark.startIndex }
        guard first == UInt8(ascii: "#") || text.starts(with: "//".utf8) || text.starts(with: "```".utf8) else {
            return nil
        }
        return text.prefix { !$0.isLineBreak }.endIndex
    }
}

extension TextInput {
    /// Moves past what may stand between JSON values, and returns the next byte; `nil` at the end.
    func skipJSONFiller() throws -> UInt8? {
        let start: Int = offset
        while case let window = try window(), !window.isEmpty {
            var rest: ArraySlice<UInt8> = window
            // A comment must begin early in the window, or that would cut it.
            while window.count - rest.count < 4_096, let end = JSONReader.endOfFiller(rest) { rest = rest[end...] }
            guard rest.startIndex > window.startIndex else { return rest.first }
            advance(to: rest.startIndex)
            try checkSkipped(since: start, "the space between two JSON values")
        }
        return nil
    }

    /// Moves past the name of a member and its colon; `nil`: the window begins with something else.
    func takeJSONName() throws -> String? {
        let window: ArraySlice<UInt8> = try window()
        guard let (name, end) = JSONReader.leadingString(of: window) else { return nil }
        let rest: ArraySlice<UInt8> = window[end...].drop { $0.isBlank || $0.isLineBreak }
        guard rest.first == UInt8(ascii: ":") else { return nil }
        advance(to: rest.startIndex + 1)
        return name
    }
}
