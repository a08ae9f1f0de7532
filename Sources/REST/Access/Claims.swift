internal import ACSAPIValues

/// The texts among the claims of a JWT, by their paths.
struct Claims: Sendable {
    private let object: JSONObject

    init(_ object: JSONObject) { self.object = object }

    /// The approximate memory, without the bytes of the texts.
    var overheadBytes: Int { Self.valueCount(in: .object(object)) * MemoryLayout<JSONObject.Member>.stride }

    /// One text, or the texts in an array.
    func texts(at path: String) -> [String] {
        switch Self.value(at: path, in: object) {
        case .string(let text)?: return [text]
        case .array(let values)?: return values.compactMap { if case .string(let text) = $0 { text } else { nil } }
        default: return []
        }
    }

    /// Like `texts`, but one text holds names between blanks, as `scope` does.
    func names(at path: String) -> [String] {
        guard case .string(let text)? = Self.value(at: path, in: object) else { return texts(at: path) }
        return text.split(separator: " ").map(String.init)
    }

    /// A dot leads into an object, or is part of a name such as a URL. The whole name wins, and then the earliest dot.
    private static func value(at path: String, in object: JSONObject) -> JSONValue? {
        if let whole = object[path] { return whole }
        for dot in path.indices where path[dot] == "." {
            guard case .object(let inner)? = object[String(path[..<dot])] else { continue }
            if let found = value(at: String(path[dot...].dropFirst()), in: inner) { return found }
        }
        return nil
    }

    private static func valueCount(in value: JSONValue) -> Int {
        switch value {
        case .array(let values): values.reduce(2) { $0 + valueCount(in: $1) }
        case .object(let object): object.members.reduce(2) { $0 + valueCount(in: $1.value) }
        case .null, .boolean, .number, .string: 1
        }
    }
}
