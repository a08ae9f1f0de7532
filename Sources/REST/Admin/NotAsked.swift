internal import ACSAPIValues

extension Schema.Property {
    /// The result of `Node.catchUp` in an answer.
    static let notAsked: Schema.Property = .optional(
        "not_asked",
        Schema.array(of: .string()).noted(
            "The replicas whose writes the node could not fetch first; `unknown members` if it has not met its cluster."
        ))
}

extension JSONValue {
    /// The value of `not_asked`; `nil` without names.
    static func notAsked(_ names: [String]) -> JSONValue? { names.isEmpty ? nil : .array(names.map(JSONValue.string)) }
}
