internal import ACSReplicatedData
internal import ACSStore

/// The key `search`.
extension DeclarationReader {
    mutating func readSearch(_ entry: Entry, into layout: inout CollectionLayout) {
        guard entry.node.text == nil else {
            // YAML also has `True` and `TRUE`.
            let isOn: Bool? = parsed(entry, "boolean, or a list of fields such as [title]") { Bool($0.lowercased()) }
            layout.hasSearchIndex = isOn == true
            return
        }
        let faultCount: Int = faults.count
        let searchable: [CollectionLayout.Column] = layout.fields.filter(\.isSearchable)
        // One more than all fields is a fault already.
        let items: ArraySlice<Entry> = elements(entry).prefix(CollectionLayout.maxFieldCount + 1)
        let columns: [CollectionLayout.Column] = items.compactMap { item in
            parsed(item, "a declared field of the type string or set") { name in searchable.first { $0.name == name } }
        }
        if faults.count == faultCount, columns.isEmpty || Set(columns).count < columns.count {
            fault(entry, "expected one or more different fields")
        }
        layout.hasSearchIndex = true
        layout.searchList = columns
    }
}

extension CollectionDeclaration {
    /// For a `search: true` that reads ids, which match words that no user sees.
    var searchWarning: ConfigurationFault? {
        guard layout.hasSearchIndex, layout.searchList.isEmpty else { return nil }
        let strings: [CollectionLayout.Column] = layout.searchedColumns
        let ids: String = strings.filter(layout.holdsIDs).map(\.name).joined(separator: ", ")
        guard !ids.isEmpty else { return nil }
        let others: String = strings.filter { !layout.holdsIDs($0) }.map(\.name).joined(separator: ", ")
        return ConfigurationFault(
            location: "collections.\(name).search",
            message: "true lets q match the ids in \(ids); list the fields to read"
                + (others.isEmpty ? "" : ", as in search: [\(others)]"))
    }
}
