internal import Operations

extension JSONValue {
    /// An object of those members that have a value.
    static func object(ifAny members: KeyValuePairs<String, JSONValue?>) -> Self {
        .object(JSONObject(members.compactMap { name, value in value.map { (name, $0) } }))
    }
}
