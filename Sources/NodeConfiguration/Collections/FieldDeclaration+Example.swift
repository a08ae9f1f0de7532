package import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

extension FieldDeclaration {
    /// A value that meets the field's rules, for the OpenAPI document; `nil`: none was found. `preferred` is tried first.
    package func example(preferring preferred: JSONValue? = nil) -> JSONValue? {
        let schema: Schema = self.schema
        return ([preferred, defaultValue].compactMap(\.self) + candidates).first { value in
            var faults = RequestFaults()
            schema.check(value, at: "", &faults)
            return faults.list.isEmpty
        }
    }

    private var candidates: [JSONValue] {
        switch type {
        case .string: return (choices.isEmpty ? texts : choices).map(JSONValue.string)
        case .integer, .number: return ["1", minimum, maximum].compactMap { $0.map(JSONValue.number) }
        case .boolean: return [.boolean(true)]
        case .timestamp: return [.string("2026-01-02T03:04:05.678Z")]
        case .json: return [column.kind == .set ? .array([.string("text")]) : .object(JSONObject())]
        }
    }

    /// A usual text and the shortest one, both of the least length.
    private var texts: [String] {
        let forms: [String] =
            switch format {
            case nil: [String("text".prefix(maximumLength ?? 4))]
            case .email?: [StringFormat.email.example, "a@b.c"]
            case .uri?: [StringFormat.uri.example, "a:b"]
            }
        return forms.map { $0 + String(repeating: "x", count: max(0, (minimumLength ?? 0) - $0.count)) }
    }
}
