internal import ACSStore

extension CollectionDeclaration {
    /// Makes the fields of the key required, and indexes them. Throws if two owners or teams could have the same key.
    mutating func checkKey() throws(ConfigurationFault) {
        guard !key.isEmpty else { return }
        layout.uniqueKey = key
        for index in fields.indices where key.contains(fields[index].column) { fields[index].isRequired = true }
        for case (let word, let column?) in [("owner", owner), ("team", team?.column)] where !key.contains(column) {
            throw ConfigurationFault(
                location: "collections.\(name).key",
                message: "expected \(column.name) among the fields, so that each \(word) has records of its own")
        }
    }
}
