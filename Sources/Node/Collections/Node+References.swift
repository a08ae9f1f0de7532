internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// A reference may hold the id of a record or its key. A condition that names the record in one way finds both.
extension Node {
    /// For the ids and keys that are read for `RecordSelection.maximumLimit` values. A live query keeps them.
    private static let maximumSpellingBytes: Int = 256 << 10

    /// Looks up the records that `eq`, `ne` and `in` name, and adds their other spellings to these conditions. The results
    /// are plain values, so the index of the field serves them, and a `RecordFilter` can test them.
    package func completeReferences(_ references: [Reference], of selection: inout RecordSelection)
        async throws(NodeError)
    {
        for reference in references where reference.hasTwoSpellings {
            let values: [FieldValue.Content] = selection.namedValues(of: reference.column)
            var spellings: [FieldValue: [String]] = [:]
            for start in stride(from: 0, to: values.count, by: RecordSelection.maximumLimit) {
                let part: [FieldValue.Content] = Array(values[start...].prefix(RecordSelection.maximumLimit))
                for (value, others) in zip(part, try await otherSpellings(of: part, reference)) {
                    spellings[FieldValue(value)] = others
                }
            }
            try selection.add(spellings, of: reference.column)
        }
    }

    /// For each value, the other texts that `ReferencedRecords` follows to the same record.
    private func otherSpellings(of values: [FieldValue.Content], _ reference: Reference) async throws(NodeError)
        -> [[String]]
    {
        let texts: [ByteString?] = values.map(ReferencedRecords.text)
        let records: [ReferencedRecords.Names?] = try await names(of: values, reference)
        // A key may be the id of another record, or be shared with an older one. It then names that one.
        let keys: [ByteString] = zip(texts, records).compactMap { text, record in
            record?.key == text ? nil : record?.key
        }
        let holders: [ReferencedRecords.Names?] = try await names(of: keys.map { .string($0.string) }, reference)
        let idsByKey: [ByteString: ByteString?] = Dictionary(zip(keys, holders.map { $0?.id })) { first, _ in first }
        return zip(texts, records).map { text, record -> [String] in
            // The record may be deleted, or on its way. If the text is its key, its id is known.
            guard let record else {
                return text.flatMap { reference.target.derivedID(ofKey: $0.string) }.map { [$0] } ?? []
            }
            var all: [ByteString] = [record.id]
            if let key = record.key, key != record.id, idsByKey[key] == record.id { all.append(key) }
            return all.filter { $0 != text }.map(\.string)
        }
    }

    /// The id and the key of the record that each value names.
    private func names(of values: [FieldValue.Content], _ whole: Reference) async throws(NodeError)
        -> [ReferencedRecords.Names?]
    {
        var reference: Reference = whole
        reference.readable?.keep(fields: whole.target.key.map(\.name))
        var found = ReferencedRecords(values, of: reference)
        var keys: RecordQuery.Page?
        if let query = found.queryOfKeys { keys = try await page(query) }
        guard var query = found.query(with: keys) else { return found.names }
        query.maxBytes = Self.maximumSpellingBytes
        let records: RecordQuery.Page = try await page(query)
        guard records.next == nil else {
            let message: String =
                "the keys of these records have over \(Self.maximumSpellingBytes >> 10) KiB; name fewer"
            throw NodeError(faults: [RequestFault(message: message, location: "query.\(reference.column.name)")])
        }
        found.add(records)
        return found.names
    }
}
