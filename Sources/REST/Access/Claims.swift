internal import ACSAPIValues

/// The texts among the claims of a JWT, by their paths.
struct Claims: Sendable {
    private let object: JSONObject

    init(_ object: JSONObject) { self.object = object }

    /// The approximate memory, without the bytes of the texts.
    var overheadBytes: Int { Self.valueCount(in: .object(object)) * MemoryLayout<JSONObject.Member>.stride }

    /// One text or integer, those in an array, or the keys of an object.
    func texts(at path: String) -> [String] {
        switch Self.value(at: path, in: object) {
        case .array(let values)?: values.compactMap(Self.text)
        case .object(let inner)?: inner.members.filter { Self.grants($0.value) }.map(\.name)
        case let other: other.flatMap(Self.text).map { [$0] } ?? []
        }
    }

    /// Like `texts`, but one text holds names between blanks, as `scope` does.
    func names(at path: String) -> [String] {
        guard case .string(let text)? = Self.value(at: path, in: object) else { return texts(at: path) }
        return text.split(separator: " ").map(String.init)
    }

    private static func text(_ value: JSONValue) -> String? {
        switch value {
        case .string(let text): text
        case .number(let text): Int64(jsonNumber: text).map { String($0) }
        case .null, .boolean, .array, .object: nil
        }
    }

    /// Whether a key with this value counts. `{"admin": false}` must not make an admin, and neither must 0 or `"no"`.
    private static func grants(_ value: JSONValue) -> Bool {
        switch value {
        case .boolean(let flag): flag
        case .object: true
        case .array(let values): !values.isEmpty
        case .null, .number, .string: false
        }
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
