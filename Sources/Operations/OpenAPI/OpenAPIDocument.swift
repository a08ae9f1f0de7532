internal import ACSAPIValues
internal import HTTPTypes

/// Describes an API as OpenAPI 3.1 (https://spec.openapis.org/oas/v3.1.0). The document is made from the same
/// descriptions that route and check requests, part by part: a large one would take gigabytes as one value.
struct OpenAPIDocument: Sendable {
    /// A member of the document, or of an object within it.
    struct Part: Sendable {
        /// The names of the objects around the member, the outermost first.
        var place: [String] = []
        let name: String
        let value: JSONValue
    }

    private var writer: Writer
    /// What is left of the parts before the paths, of the paths, and of the parts after the schemas.
    private var head: ArraySlice<Part>
    private var paths: ArraySlice<[Endpoint]> = []
    private var tail: ArraySlice<Part> = []
    /// The schemas that were handed out.
    private var schemaCount: Int = 0

    /// - Parameters:
    ///   - limits: the limits of the server.
    ///   - wantsToken: whether the server asks for a token.
    init(_ api: API, limits: HTTPLimits, wantsToken: Bool) {
        writer = Writer(api: api, limits: limits, wantsToken: wantsToken)
        var info = JSONObject([("title", .string(api.title)), ("version", .string(api.version))])
        info.append("description", ifAny: api.note)
        if let license = api.license {
            info.append("license", ["name": .string(license), "identifier": .string(license)])
        }
        // This extension and `x-admin` are for the reference page.
        if api.endpoints.contains(where: { $0.operation.path == "/" }) {
            info.append("x-home", .string(api.basePath + "/"))
        }
        let server: JSONValue = [
            "url": .string(api.basePath.isEmpty ? "/" : api.basePath), "description": "This server.",
        ]
        let tags: [JSONValue] = api.tags.map { ["name": .string($0.name), "description": .string($0.note)] }
        head = [
            Part(name: "openapi", value: "3.1.0"), Part(name: "info", value: .object(info)),
            Part(name: "servers", value: [server]), Part(name: "tags", value: .array(tags)),
        ]
        let shown: [Endpoint] = api.endpoints.filter { $0.operation.tag != nil }
        var byPath: [String: [Endpoint]] = Dictionary(grouping: shown, by: \.operation.path)
        paths = ArraySlice(shown.compactMap { byPath.removeValue(forKey: $0.operation.path) })
        if paths.isEmpty { head.append(Part(name: "paths", value: [:])) }
        let hasRights: Bool = api.endpoints.contains { $0.operation.isAdmin || $0.operation.access != nil }
        if wantsToken || api.guardsData || hasRights {
            let schemes: JSONValue = [Writer.tokenScheme: ["type": "http", "scheme": "bearer"]]
            tail = [Part(place: ["components"], name: "securitySchemes", value: schemes)]
        }
    }

    /// The parts in the order of the text; `nil` at the end.
    mutating func next() -> Part? {
        if let part = head.popFirst() { return part }
        if let endpoints = paths.popFirst() {
            let item: [(String, JSONValue)] = endpoints.map {
                ($0.operation.method.rawValue.lowercased(), writer.description(of: $0.operation))
            }
            return Part(place: ["paths"], name: endpoints[0].operation.path, value: .object(JSONObject(item)))
        }
        guard schemaCount < writer.schemas.named.count else { return tail.popFirst() }
        let schema: Schema = writer.schemas.named[schemaCount]
        schemaCount += 1
        return Part(
            place: ["components", "schemas"], name: schema.name ?? "",
            value: .object(writer.schemas.description(of: schema)))
    }

    /// Writes operations, and collects the schemas that they use.
    private struct Writer {
        static let tokenScheme = "token"

        let api: API
        let limits: HTTPLimits
        let wantsToken: Bool
        var schemas = SchemaCatalog()

        mutating func description(of operation: Operation) -> JSONValue {
            var object = JSONObject()
            object.append("operationId", .string(operation.id))
            object.append("tags", .array([operation.tag].compactMap { $0.map { .string($0) } }))
            object.append("summary", .string(operation.summary))
            object.append("description", ifAny: operation.note)
            if operation.isAdmin { object.append("x-admin", true) }
            if api.needsToken(operation, wantsToken: wantsToken) {
                object.append("security", [[Self.tokenScheme: []]])
            }
            let parameters: [Operation.Parameter] = operation.parameters + operation.freeParameters()
            let example: RequestExample = api.example(operation)
            if !parameters.isEmpty {
                object.append(
                    "parameters", .array(parameters.map { describe($0, example: example.parameters[$0.name]) }))
            }
            if let body = operation.body {
                // The extension is for the reference page.
                let content: JSONValue = .object(ifAny: [
                    "schema": schemas.reference(to: body), "example": example.body, "x-jwt-example": example.jwtBody,
                ])
                object.append("requestBody", ["required": true, "content": ["application/json": content]])
            }
            object.append("responses", .object(responses(of: operation)))
            return .object(object)
        }

        private mutating func describe(_ parameter: Operation.Parameter, example: JSONValue?) -> JSONValue {
            var object = JSONObject()
            object.append("name", .string(parameter.name))
            object.append("in", .string(parameter.place.rawValue))
            object.append("description", .string(parameter.note))
            if parameter.isRequired { object.append("required", true) }
            if let example { object.append("example", example) }
            object.append("schema", schemas.reference(to: parameter.schema))
            return .object(object)
        }

        private mutating func responses(of operation: Operation) -> JSONObject {
            var responses = JSONObject()
            for answer in [operation.answer] + operation.otherAnswers {
                responses.append(String(answer.status.code), describe(answer))
            }
            if operation.isConditional, operation.isRead {
                var unchanged = JSONObject([("description", "The client has the current representation.")])
                append([(.eTag, "Names this state.")], to: &unchanged)
                responses.append("304", .object(unchanged))
            }
            let problems = api.problems(of: operation, limits: limits, wantsToken: wantsToken)
            for status in Set(problems.map(\.status.code)).sorted() {
                responses.append(String(status), describe(problems.filter { $0.status.code == status }))
            }
            return responses
        }

        private mutating func describe(_ answer: Operation.Answer) -> JSONValue {
            var success = JSONObject([("description", .string(answer.note))])
            append(answer.headers.map { ($0.name, $0.note) }, to: &success)
            if let schema = answer.schema {
                var content: JSONObject = JSONObject()
                content.append("application/json", ["schema": schemas.reference(to: schema), "example": schema.sample])
                if let other = answer.otherMediaType { content.append(other, [:]) }
                success.append("content", .object(content))
            } else if let type = answer.mediaType {
                // OpenAPI 3.1 has no words for the items of a stream.
                let events = JSONObject(answer.events.map { ($0.name, schemas.reference(to: $0.data)) })
                success.append("content", [type: answer.events.isEmpty ? [:] : ["x-events": .object(events)]])
            }
            return .object(success)
        }

        /// Describes the problems that share one status.
        private mutating func describe(_ problems: [Problem]) -> JSONValue {
            var object = JSONObject([("description", .string(problems.map(\.detail).joined(separator: "; ")))])
            var fields: [(HTTPField.Name, String)] = []
            for problem in problems {
                for field in problem.headers where !fields.contains(where: { $0.0 == field.name }) {
                    fields.append((field.name, "Such as `\(field.value)`."))
                }
            }
            append(fields, to: &object)
            var examples = JSONObject()
            for (index, problem) in problems.enumerated() {
                examples.append("example\(index + 1)", ["summary": .string(problem.detail), "value": problem.value])
            }
            let content: JSONValue = [
                "schema": schemas.reference(to: .problem(with: api.problemMembers)), "examples": .object(examples),
            ]
            object.append("content", [Problem.mediaType: content])
            return .object(object)
        }

        private func append(_ headers: [(HTTPField.Name, String)], to object: inout JSONObject) {
            guard !headers.isEmpty else { return }
            var described = JSONObject()
            for (name, note) in headers {
                described.append(name.rawName, ["description": .string(note), "schema": ["type": "string"]])
            }
            object.append("headers", .object(described))
        }
    }
}

extension Schema {
    fileprivate static func problem(with members: [Property]) -> Self {
        object(named: "Problem", problemMembers + members)
    }

    private static let problemMembers: [Property] = [
        .required("title", string().example(.string("Unprocessable Entity"))),
        .required("status", integer(400...599).example(.number("422"))),
        .required("detail", string().example(.string("validation failed"))),
        .optional("errors", array(of: requestFault).noted("Everything that is wrong with the request.")),
    ]

    private static let requestFault = object(
        named: "Fault",
        [
            .required("message", string().example(.string("expected length >= 1"))),
            .required("location", string().example(.string("body.name"))),
            .optional("value", any.noted("The value at that place, unless it is long.").example(.string(""))),
        ])
}
