internal import ACSAPIValues
internal import HTTPTypes

/// Describes an API as OpenAPI 3.1 (https://spec.openapis.org/oas/v3.1.0). The document is made from the same
/// descriptions that route and check requests.
struct OpenAPIDocument {
    let json: JSONValue

    /// - Parameters:
    ///   - limits: the limits of the server.
    ///   - wantsToken: whether the server asks for a token.
    init(_ api: API, limits: HTTPLimits, wantsToken: Bool) {
        var writer = Writer(api: api, limits: limits, wantsToken: wantsToken)
        var paths = JSONObject()
        let shown = api.endpoints.map(\.operation).filter { $0.tag != nil }
        for operation in shown where paths[operation.path] == nil {
            let item = shown.filter { $0.path.isSame(as: operation.path) }
                .map { ($0.method.rawValue.lowercased(), writer.description(of: $0)) }
            paths.append(operation.path, .object(JSONObject(item)))
        }
        var components = JSONObject()
        components.append("schemas", .object(writer.schemas.components))
        if wantsToken || api.adminTokens != nil || api.endpoints.contains(where: { $0.operation.access != nil }) {
            components.append("securitySchemes", [Writer.tokenScheme: ["type": "http", "scheme": "bearer"]])
        }
        var info = JSONObject([("title", .string(api.title)), ("version", .string(api.version))])
        info.append("description", ifAny: api.note)
        if let license = api.license {
            info.append("license", ["name": .string(license), "identifier": .string(license)])
        }
        // This extension and `x-admin` are for the reference page.
        if api.endpoints.contains(where: { $0.operation.path == "/" }) {
            info.append("x-home", .string(api.basePath + "/"))
        }
        json = [
            "openapi": "3.1.0", "info": .object(info),
            "servers": [["url": .string(api.basePath.isEmpty ? "/" : api.basePath), "description": "This server."]],
            "tags": .array(api.tags.map { ["name": .string($0.name), "description": .string($0.note)] }),
            "paths": .object(paths), "components": .object(components),
        ]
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
            if !parameters.isEmpty { object.append("parameters", .array(parameters.map { describe($0) })) }
            if let body = operation.body {
                object.append(
                    "requestBody",
                    [
                        "required": true,
                        "content": [
                            "application/json": ["schema": schemas.reference(to: body), "example": body.sample]
                        ],
                    ])
            }
            object.append("responses", .object(responses(of: operation)))
            return .object(object)
        }

        private mutating func describe(_ parameter: Operation.Parameter) -> JSONValue {
            var object = JSONObject()
            object.append("name", .string(parameter.name))
            object.append("in", .string(parameter.place.rawValue))
            object.append("description", .string(parameter.note))
            if parameter.place == .path { object.append("required", true) }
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
