package import ACSAPIValues

/// The replicas whose writes a node could not fetch before it carried out a command.
package struct NotAsked: Sendable {
    /// Their node names.
    package private(set) var names: Set<String> = []

    package init() {}

    /// Whether the node has asked all replicas.
    package var isEmpty: Bool { names.isEmpty }

    /// The value of `not_asked` in the command's result; `nil` without names.
    package var json: JSONValue? { isEmpty ? nil : .array(names.sorted().map(JSONValue.string)) }

    /// Takes the names from an answer of the node.
    package mutating func note(_ answer: JSONObject) { names.formUnion(answer.strings("not_asked")) }

    /// Takes names from another source.
    package mutating func add(_ others: some Sequence<String>) { names.formUnion(others) }
}
