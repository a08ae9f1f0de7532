import ACSStore
import Foundation
import HTTPTypes
import HummingbirdCore
import NIOCore
import Transport

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import ACSServer
@testable import AutoClusterSync

extension FuzzTarget {
    static let rest = [
        FuzzTarget(name: "json", tokens: jsonTokens, samples: { $0.jsonTexts() }, check: checkJSON),
        FuzzTarget(name: "todo-bodies", tokens: jsonTokens, samples: { $0.bodies() }, check: checkBody),
        FuzzTarget(
            name: "paths",
            tokens: ["%", "%2F", "%00", "%ff", "%e9", "%C3%A9", "//", "?", "#", "..", "+1", "-1", "é"].map {
                Array($0.utf8)
            },
            samples: { $0.paths() }, check: checkPath),
        FuzzTarget(
            name: "queries",
            tokens: ["limit=", "cursor=", "completed=", "true", "&", "=", "%", "%26", "%00", "%ff", "+", "é"].map {
                Array($0.utf8)
            },
            samples: { $0.queries() }, check: checkQuery),
        FuzzTarget(
            name: "entity-tags", tokens: ["W/", "\"", "\"\"", ",", ", ", "*", "\t", "é", "\\"].map { Array($0.utf8) },
            samples: { $0.tagLists() }, check: checkTags),
        FuzzTarget(
            name: "browser-headers",
            tokens: [
                ".", ":", "[", "]", "::1", "127.0.0.1", "todos.example", "http://", "\n", "\u{0}", "%2e", "é", "@",
            ].map {
                Array($0.utf8)
            },
            samples: { $0.browserHeaders() }, check: checkBrowserHeaders),
        FuzzTarget(
            name: "utc-time",
            samples: { random in
                (0..<100).map { _ in
                    var bytes: [UInt8] = []
                    bytes.append(bigEndian: random.number(UInt64.self) >> UInt64(random.int(40)))
                    return bytes
                }
            }, check: checkTime),
    ]

    private static let jsonTokens: [[UInt8]] =
        [
            "{", "}", "[", "]", ",", ":", "\"", "\\", "\\u0000", "\\ud800", "\\udc00", "\\ud83d\\ude00", "null", "true",
            "-0", "1e999", "1e-999", "0.1e+1", "01", "NaN", "\"extern_id\":", "\"todo\":\"\",", "\"completed\":false,",
            "\"$schema\":1,", "\u{0}", "\u{feff}", "e\u{301}", "{\"a\":{\"a\":{\"a\":", "[[[[[[[[", "/**/", "\t\r\n",
        ].map { Array($0.utf8) } + [[0xff], [0xc0, 0x80], [0xed, 0xa0, 0x80], [0xf4, 0x90, 0x80, 0x80], [0xc3]]

    /// A value stays the same when it is written and read again. Foundation must accept the input too.
    private static func checkJSON(_ input: [UInt8]) throws {
        guard let value = try? JSONParser.parse(input) else { return }
        var buffer = ByteBuffer()
        buffer.writeJSON(value)
        try require(buffer.readableBytes <= 6 * input.count, "\(input.count) bytes became \(buffer.readableBytes)")
        try require(try JSONParser.parse(buffer.readableBytesView) == value, "a value is read as another")
        let isJSON = (try? JSONSerialization.jsonObject(with: Data(input), options: .fragmentsAllowed)) != nil
        try require(isJSON, "something is read that Foundation refuses")
    }

    /// Reads a body in the same way as `Responder`.
    private static func checkBody(_ input: [UInt8]) throws {
        for schema in [Schema.createTodo, .updateTodo] {
            var faults = RequestFaults()
            let problem: Problem
            do throws(JSONSyntaxError) {
                let value = try JSONParser.parse(input)
                schema.check(value, at: "body", &faults)
                guard !faults.list.isEmpty else {
                    guard case .object(let object) = value else { throw JSONSyntaxError(message: "passed", offset: 0) }
                    let counts = ["extern_id": 1...80, "todo": 1...500]
                    for (name, range) in counts {
                        guard let count = object.string(name)?.unicodeScalars.count else { continue }
                        if !range.contains(count) { throw JSONSyntaxError(message: "passed", offset: count) }
                    }
                    continue
                }
                problem = .invalid(faults)
            } catch {
                try require(error.message != "passed", "a body passes that must not")
                problem = .malformed(error)
            }
            let bytes = problem.response().body.contentLength ?? 0
            try require(bytes <= 8 * input.count + 16_384, "\(input.count) bytes are answered with \(bytes)")
        }
    }

    private static let routes = RouteTable(
        [
            .listTodos, .createTodo, .getTodo, .updateTodo, .deleteTodo, .getTodoByExternID, .updateTodoByExternID,
            .deleteTodoByExternID,
        ].map { operation in Endpoint(operation) { _ in throw Problem.unexpected } })

    private static func checkPath(_ input: [UInt8]) throws {
        let path = URI(String(decoding: input, as: UTF8.self)).path
        for text in [path, String(decoding: input, as: UTF8.self)] {
            guard case .endpoint(let endpoint, let raw) = routes.match(.get, text[...].utf8) else { continue }
            for (parameter, raw) in zip(endpoint.operation.parameters, raw) {
                guard let decoded = PercentEncoding.decode(raw) else { continue }
                let encoded = decoded.utf8.map { "%\(String($0 >> 4, radix: 16))\(String($0 & 15, radix: 16))" }
                    .joined()
                let again = PercentEncoding.decode(encoded[...].utf8)
                try require(again?.isSame(as: decoded) == true, "\(decoded) is read otherwise")
                var faults = RequestFaults()
                let value = parameter.schema.read(decoded, at: "path", &faults)
                try require((value == nil) == !faults.list.isEmpty, "a parameter is neither read nor refused")
                if case .integer(let number)? = value { try require(number > 0, "\(decoded) is read as \(number)") }
            }
        }
    }

    /// Reads parameters in the same way as `list-todos`.
    private static func checkQuery(_ input: [UInt8]) throws {
        let head = HTTPRequest(
            method: .get, scheme: "http", authority: "x", path: "/todos?" + String(decoding: input, as: UTF8.self))
        var reader = ParameterReader(
            request: head, pathSegments: [])
        var (arguments, faults) = (Arguments(), RequestFaults())
        for parameter in Operation.listTodos.parameters {
            arguments.parameters.append((parameter.name, reader.read(parameter, &faults)))
        }
        let scope: TodoScope = input.contains(UInt8(ascii: "-")) ? .cluster : .node(1)
        guard faults.list.isEmpty, let list = try? TodoList(arguments, in: scope) else { return }
        try require(
            (1...TodoList.maximumLimit).contains(Int64(list.limit ?? 1)), "a limit of \(list.limit ?? 0) passes")
        guard let cursor = list.cursor else { return }
        try require(scope.cursor(scope.text(of: cursor)) == cursor, "\(cursor) has another text than it came with")
    }

    /// Tags stay the same when they are written and read again.
    private static func checkTags(_ input: [UInt8]) throws {
        guard case .tags(let tags) = EntityTagList(String(decoding: input, as: UTF8.self)), !tags.isEmpty else {
            return
        }
        let text = tags.map(\.description).joined(separator: ", ")
        guard case .tags(let again) = EntityTagList(text) else { throw Broken(description: "\(text) is taken for *") }
        try require(again.count == tags.count, "\(tags.count) tags became \(again.count)")
        for (tag, other) in zip(tags, again) {
            try require(tag.description.isSame(as: other.description), "\(tag) became \(other)")
        }
    }

    /// The input: a host and an origin, one a line. No page of a foreign origin may write, and no request may use a
    /// host name that an attacker could point to this node.
    private static func checkBrowserHeaders(_ input: [UInt8]) throws {
        let lines = input.split(separator: UInt8(ascii: "\n"), maxSplits: 1, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        let origin = lines.count > 1 ? lines[1] : ""
        let rules = BrowserRules(hosts: ["todos.example"], origins: ["https://app.example"])
        var head = HTTPRequest(method: .post, scheme: "http", authority: lines[0], path: "/todos")
        head.headerFields[.origin] = origin
        // The type for requests removes control characters.
        let host = head.authority ?? ""
        if (try? rules.checkOrigin(of: head)) != nil {
            // A value that does not fit into a header was not set, or was changed.
            let sent = head.headerFields[.origin]?.lowercased()
            let own = ["http://", "https://"].map { $0 + host.lowercased() }
            try require(
                sent == nil || sent == "https://app.example" || own.contains(sent ?? ""), "\(origin) writes to \(host)")
        }
        guard HostField.isSound(host), !host.hasPrefix("["), (try? rules.checkHost(of: head)) != nil else { return }
        var name = host.lowercased().prefix { $0 != ":" }
        if name.hasSuffix(".") { name.removeLast() }
        let isAddress = name.split(separator: ".").count == 4 && name.allSatisfy { $0 == "." || $0.isNumber }
        try require(name == "todos.example" || isAddress || !name.contains("."), "\(host) is taken for the node")
    }

    private static func checkTime(_ input: [UInt8]) throws {
        let milliseconds = input.prefix(8).reduce(Int64(0)) { $0 << 8 | Int64($1) }
        let text = Timestamp.format(milliseconds)
        try require(text.utf8.count == 24, "\(milliseconds) is written as \(text)")
        // The format covers the years 1 to 9999. Times outside are written as the nearest limit.
        guard (-62_135_596_800_000...253_402_300_799_999).contains(milliseconds) else {
            let end: Int64 = milliseconds < 0 ? -62_135_596_800_000 : 253_402_300_799_999
            return try require(Timestamp.parse(text) == end, "\(milliseconds) is written as \(text)")
        }
        try require(Timestamp.parse(text) == milliseconds, "\(milliseconds) is written as \(text)")
        try require(Timestamp.format(milliseconds) == text, "\(milliseconds) has two texts")
        guard milliseconds >= 0 else { return }
        let date = HTTPDate.text(second: Int(milliseconds / 1000))
        try require(date.utf8.count == 29, "\(milliseconds) is the date \(date)")
    }
}

extension RandomValues {
    private mutating func json(depth: Int) -> JSONValue {
        switch int(depth > 4 ? 5 : 8) {
        case 0: .null
        case 1: .boolean(bool())
        case 2: .number(pick(["0", "-0", "1", "12345678901234567890", "1.5e-7", "-3.25", "1E+5"]))
        case 3, 4: .string(text(upTo: int(10) == 0 ? 600 : 20))
        case 5: .array((0..<int(5)).map { _ in json(depth: depth + 1) })
        default:
            .object(
                JSONObject(
                    (0..<int(12)).map { ("\($0)" + text(upTo: 5), json(depth: depth + 1)) }))
        }
    }

    private static func text(_ value: JSONValue) -> [UInt8] {
        var buffer = ByteBuffer()
        buffer.writeJSON(value)
        return Array(buffer.readableBytesView)
    }

    fileprivate mutating func jsonTexts() -> [[UInt8]] { (0..<200).map { _ in Self.text(json(depth: 0)) } }

    fileprivate mutating func bodies() -> [[UInt8]] {
        (0..<200).map { _ in
            var object = JSONObject()
            if int(4) > 0 { object.members.append(.init(name: "extern_id", value: .string("a" + text(upTo: 79)))) }
            if int(4) > 0 { object.members.append(.init(name: "todo", value: .string("b" + text(upTo: 499)))) }
            if int(4) == 0 { object.members.append(.init(name: "completed", value: .boolean(bool()))) }
            if int(8) == 0 { object.members.append(.init(name: text(upTo: 120), value: json(depth: 2))) }
            return Self.text(.object(object))
        }
    }

    fileprivate mutating func queries() -> [[UInt8]] {
        (0..<100).map { _ in
            let cursor = TodoCursor(
                createdAtMilliseconds: Int64(bitPattern: number(UInt64.self)),
                id: Int64(bitPattern: number(UInt64.self)), externID: "key")
            let scope: TodoScope = bool() ? .cluster : .node(1)
            let items = [
                "limit=\(int(1_200))", "cursor=\(scope.text(of: cursor))", "completed=\(bool())", "x=\(text(upTo: 5))",
            ]
            return Array(items.filter { _ in bool() }.joined(separator: "&").utf8)
        }
    }

    fileprivate mutating func tagLists() -> [[UInt8]] {
        (0..<100).map { _ in
            let tags = (0..<int(4)).map { _ in
                EntityTag(isWeak: bool(), opaque: pick(["", "a", "a,b", "é", "00ff00ff00ff00ff"])).description
            }
            return Array((tags.isEmpty ? "*" : tags.joined(separator: pick([",", ", ", " , ", ",,"]))).utf8)
        }
    }

    fileprivate mutating func browserHeaders() -> [[UInt8]] {
        let hosts = [
            "127.0.0.1:8080", "[::1]:8080", "localhost", "todos.example", "node.todos.example.:80", "evil.example",
            "app.example",
        ]
        return (0..<100).map { _ in
            let host = pick(hosts)
            return Array("\(host)\n\(pick(["http://", "https://", ""]))\(bool() ? host : pick(hosts))".utf8)
        }
    }

    fileprivate mutating func paths() -> [[UInt8]] {
        (0..<100).map { _ in
            let id = pick(["1", "9223372036854775807", "a%20b", "%C3%A9", "%F0%9F%98%80", "x"])
            return Array(
                pick(["/todos", "/todos/\(id)", "/todos/by-extern-id/\(id)", "http://h:1/todos/\(id)?a=b"]).utf8)
        }
    }
}
