internal import ACSAPIValues
internal import ACSOperations

/// Reads JSON objects that follow each other, with any layout, alone or in arrays. This type finds the extent of each
/// object; the API's strict parser reads it.
struct JSONReader {
    private static let wrapperHint = "If it holds the records in an array, pick that with jq '.NAME'"
    private static let maxListCount = 20

    private let input: TextInput
    private let names: FieldNames
    /// The brackets that must still come, the last one first, and the line of the array that they close.
    private var closers: [UInt8] = []
    private var arrayLine = 0
    /// The names of the arrays so far in an object that has several, and whether the present one is passed over.
    private var lists: [String] = []
    private var isSkipping = false

    init(_ input: TextInput, names: FieldNames) { (self.input, self.names) = (input, names) }

    /// Whether a file that begins with `text` is JSON. The title of a table may begin with `[Draft]`.
    static func recognizes(_ text: ArraySlice<UInt8>) -> Bool {
        let text = skipFiller(text)
        guard text.first == UInt8(ascii: "[") else { return text.first == UInt8(ascii: "{") }
        return skipFiller(text.dropFirst()).first.map("{[]\"".utf8.contains) ?? true
    }

    mutating func next() throws -> Record? {
        while true {
            let window = try input.window()
            guard let first = window.first else {
                guard !closers.isEmpty else { return nil }
                throw RecordFault(
                    line: input.line, "the file is cut off: the array that begins in line \(arrayLine) has no end")
            }
            if let end = Self.endOfFiller(window) {
                input.advance(to: end)
            } else if first == closers.last {
                closers.removeLast()
                input.advance(to: window.startIndex + 1)
                if closers.isEmpty, !lists.isEmpty { try endLists() }
            } else if closers.isEmpty, let (end, brackets) = opening(window) {
                (closers, arrayLine) = (Array(brackets.utf8), input.line)
                input.advance(to: end)
            } else if closers.isEmpty, beginsLists(window) {
                (closers, arrayLine) = ([UInt8(ascii: "}")], input.line)
                input.advance(to: window.startIndex + 1)
            } else if closers.last == UInt8(ascii: "}"), names.choosesList, let (name, end) = Self.list(window) {
                if lists.count < Self.maxListCount || isChosen(name) { lists.append(name) }
                (closers, arrayLine, isSkipping) = (Array("}]".utf8), input.line, !isChosen(name))
                input.advance(to: end)
            } else if closers.last == UInt8(ascii: "}") {
                throw RecordFault(
                    line: input.line, "expected '}' after the array, found \(RecordFault.quote(lineOf: window))")
            } else if first == UInt8(ascii: "{") {
                let record = try record(window)
                if !isSkipping { return record }
            } else {
                throw RecordFault(
                    line: input.line, "expected a JSON object, found \(RecordFault.quote(lineOf: window))")
            }
        }
    }

    /// The end of `[` or of `{"todos": [`, and the brackets that close it.
    private func opening(_ text: ArraySlice<UInt8>) -> (end: Int, closers: String)? {
        if text.first == UInt8(ascii: "[") { return (text.startIndex + 1, "]") }
        guard let list = names.list, !names.choosesList else { return nil }
        var rest = text
        for token in ["{", "\"", list, "\"", ":", "["] {
            rest = rest.drop { $0.isBlank || $0.isLineBreak }
            guard rest.starts(with: token.utf8) else { return nil }
            rest = rest.dropFirst(token.utf8.count)
        }
        return (rest.startIndex, "}]")
    }

    /// Whether `text` begins with an object of arrays of records, such as `{"albums": [{...}], "tracks": [{...}]}`.
    private func beginsLists(_ text: ArraySlice<UInt8>) -> Bool {
        guard names.choosesList, text.first == UInt8(ascii: "{"), let (name, _) = Self.list(text.dropFirst()) else {
            return false
        }
        // An object that is longer than a record cannot be one.
        guard let end = Self.endOfObject(text) else { return input.hasMore || isChosen(name) }
        guard case .object(let object)? = try? JSONValue(parsing: text[..<end], maximumValueCount: .max) else {
            return isChosen(name)
        }
        return object.pairs.allSatisfy { name, value in
            if case .array(let all) = value { all.count == object.objects(name).count } else { false }
        }
    }

    /// The name in `"name": [`, and the end of the bracket.
    private static func list(_ text: ArraySlice<UInt8>) -> (name: String, end: Int)? {
        var rest = text.drop { $0.isBlank || $0.isLineBreak }
        guard rest.popFirst() == .quote else { return nil }
        let name = rest.prefix { $0 != .quote }
        rest = rest.dropFirst(name.count + 1)
        for token in ":[".utf8 {
            rest = rest.drop { $0.isBlank || $0.isLineBreak }
            guard rest.popFirst() == token else { return nil }
        }
        return (String(decoding: name, as: UTF8.self), rest.startIndex)
    }

    private func isChosen(_ name: String) -> Bool { FieldNames.key(name) == names.list.map(FieldNames.key) }

    private mutating func endLists() throws(RecordFault) {
        defer { (lists, isSkipping) = ([], false) }
        guard !lists.contains(where: isChosen) else { return }
        throw RecordFault(
            "the file has the arrays \(lists.map(RecordFault.quote).joined(separator: ", ")). Name the collection like "
                + "one of them, or pick one with jq '.NAME'")
    }

    private func record(_ window: ArraySlice<UInt8>) throws(RecordFault) -> Record {
        let (line, end) = (input.line, Self.endOfObject(window))
        let text = window[..<(end ?? window.endIndex)]
        let value: JSONValue
        let maximumValueCount = input.size > RecordReader.maxRecordBytes ? input.size / 32 : nil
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
        return Record(fields: fields, line: line)
    }

    private func fault(_ error: JSONSyntaxError, in text: ArraySlice<UInt8>, isWhole: Bool) throws(RecordFault)
        -> RecordFault
    {
        let index = min(text.startIndex + error.offset, text.endIndex)
        // The parser's offset is that of the token, which may begin a few bytes before the end.
        if !isWhole, text.endIndex - index < "false".utf8.count {
            return RecordFault(
                line: input.line,
                input.hasMore
                    ? "the object is longer than \(input.sizeText). \(Self.wrapperHint)"
                    : "the file is cut off: the object that begins here has no end")
        }
        if isWhole { try input.checkEncoding(upTo: text.endIndex) }
        guard !error.message.hasPrefix("more than") else {
            return RecordFault(line: input.line, "the object has \(error.message). \(Self.wrapperHint)")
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
    private static func endOfFiller(_ text: ArraySlice<UInt8>) -> Int? {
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
