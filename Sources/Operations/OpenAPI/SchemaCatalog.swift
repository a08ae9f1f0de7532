internal import ACSAPIValues

/// Writes schemas as JSON Schema 2020-12, which OpenAPI 3.1 uses. A schema with a name is written once, and other
/// places refer to it.
struct SchemaCatalog {
    /// The schemas that have a name, in the order of their first use.
    private(set) var named: [Schema] = []
    private var names: Set<String> = []

    /// The JSON for a place that uses the schema: a reference if the schema has a name, otherwise the schema itself.
    mutating func reference(to schema: Schema) -> JSONValue {
        guard let name = schema.name else { return .object(description(of: schema)) }
        if names.insert(name).inserted {
            named.append(schema)
            // This finds the named schemas within it.
            _ = description(of: schema)
        }
        return ["$ref": "#/components/schemas/\(name)"]
    }

    /// The schema itself, also if it has a name.
    mutating func description(of schema: Schema, isNullable: Bool = false) -> JSONObject {
        var object = JSONObject()
        func type(_ name: String) -> JSONValue {
            isNullable || schema.isNullable ? [.string(name), "null"] : .string(name)
        }
        switch schema.kind {
        case .object(let properties):
            object.append("type", "object")
            var described = JSONObject()
            for property in properties where !property.schema.isHidden {
                let isNullable = schema.isClosed && property.takesNull
                described.append(
                    property.name,
                    property.schema.name == nil
                        ? .object(description(of: property.schema, isNullable: isNullable))
                        : reference(to: property.schema))
            }
            if schema.isClosed {
                described.append(Schema.schemaMember, ["description": "Accepted and ignored."])
            }
            object.append("properties", .object(described))
            let required = properties.filter(\.isRequired).map { JSONValue.string($0.name) }
            if !required.isEmpty { object.append("required", .array(required)) }
            if schema.isClosed { object.append("additionalProperties", false) }
        case .array(let element):
            object.append("type", type("array"))
            object.append("items", reference(to: element))
        case .string(let text):
            object.append("type", type("string"))
            append(text, isNullable: isNullable, to: &object)
        case .integer(let range):
            object.append("type", type("integer"))
            object.append("format", "int64")
            // The format implies the widest bounds. A tool that reads numbers as doubles would round them out of range.
            if range.lowerBound > .min { object.append("minimum", .number(String(range.lowerBound))) }
            if range.upperBound < .max { object.append("maximum", .number(String(range.upperBound))) }
        case .number: object.append("type", type("number"))
        case .boolean: object.append("type", type("boolean"))
        case .null: object.append("type", "null")
        case .either(let other, let named):
            let second: JSONValue = named.name == "" ? .object(description(of: named)) : reference(to: named)
            let first: JSONValue =
                other.name == nil ? .object(description(of: other, isNullable: isNullable)) : reference(to: other)
            object.append("anyOf", [first, second])
        case .any: break
        }
        for (name, value) in schema.keywords { object.append(name, value) }
        if schema.isReadOnly { object.append("readOnly", true) }
        object.append("description", ifAny: schema.note)
        if let example = schema.example { object.append("examples", [example]) }
        return object
    }

    private func append(_ text: Schema.Text, isNullable: Bool, to object: inout JSONObject) {
        if let length = text.length {
            object.append("minLength", .number(String(length.lowerBound)))
            object.append("maxLength", .number(String(length.upperBound)))
        }
        object.append("format", ifAny: text.format)
        if !text.values.isEmpty {
            object.append("enum", .array(text.values.map { .string($0) } + (isNullable ? [.null] : [])))
        }
        object.append("pattern", ifAny: text.pattern?.expression)
    }
}

extension Schema {
    /// A value for the document: the schema's example, or a value made of the examples of its parts.
    var sample: JSONValue {
        if let example { return example }
        switch kind {
        case .object(let properties):
            let offered: [Property] = properties.filter { !$0.schema.isReadOnly && !$0.schema.isHidden }
            return .object(JSONObject(offered.map { ($0.name, $0.schema.sample) }))
        case .array(let element): return [element.sample]
        case .string(let text): return .string(text.values.first ?? "")
        case .integer(let range): return .integer(min(max(0, range.lowerBound), range.upperBound))
        case .number: return 0
        case .boolean: return false
        case .either(let other, let object): return other.sample == .null ? object.sample : other.sample
        case .null, .any: return .null
        }
    }
}
