internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSStore

/// `$add` and `$remove` in the body of a patch.
extension FieldDeclaration {
    /// What a patch may have for this field.
    var patchSchema: Schema {
        switch column.kind {
        case .plain: schema
        case .counter: .either(schema, .closedObject(named: "", [.required("$add", .integer(.min ... .max))]))
        case .set:
            .either(
                schema,
                .closedObject(named: "", [.notNull("$add", Self.elements), .notNull("$remove", Self.elements)])
                    .checked { value in
                        guard case .object(let object) = value, case let removed = StringSet(object.strings("$remove")),
                            object.strings("$add").contains(where: { removed[ArraySlice($0.utf8)] })
                        else { return nil }
                        return "expected no element in both $add and $remove"
                    })
        }
    }

    /// `nil`: the value, which has passed `patchSchema`, is one to write as it is.
    func operation(in value: JSONValue?) -> FieldChanges.Operation? {
        guard case .object(let object)? = value else { return nil }
        return switch column.kind {
        case .plain: nil
        case .counter: .add(object.integer("$add") ?? 0, within: integerRange)
        case .set: .edit(adding: StringSet(object.strings("$add")), removing: StringSet(object.strings("$remove")))
        }
    }
}

extension RecordRules {
    /// The error of a write that a record has rejected.
    package func error(for rejection: FieldRejection) -> NodeError {
        let name: String =
            declaration.fields.first { $0.column.storedName == rejection.name }?.name
            ?? String(decoding: rejection.name, as: UTF8.self)
        func invalid(_ message: String) -> NodeError {
            NodeError(faults: [RequestFault(message: message, location: "body.\(name)")])
        }
        return switch rejection.cause {
        case .below(let least): invalid("expected a result >= \(least)")
        case .above(let most): invalid("expected a result <= \(most)")
        case .missing: invalid("expected required property \(name) to be present, since the record is new")
        case .fixed: invalid("expected the stored value, since a field of the unique key cannot change")
        case .otherID: NodeError(faults: [RequestFault(message: Self.derivedIDExpectation, location: "body.id")])
        case .recordTooLarge(let most): NodeError(.tooLarge, "the record would exceed its record_size of \(most) bytes")
        case .overQuota(let most):
            NodeError(.full, "the limit for the records of one user is \(most); delete some first")
        case .reusedKey: .reusedKey
        case .incompleteRepeat: .incompleteRepeat
        case .severalSites: .severalSites
        case .tooLarge: NodeError(.full, "the set \(name) is full: it may have \(FieldValue.maxBytes) bytes as JSON")
        case .awaitsReplicas(let names):
            NodeError(
                .full,
                "\(name) is full: a record's counters and sets may have \(RecordLimits.standard.entryCount) entries, "
                    + "and old ones go only once every replica was reached; start or evict "
                    + names.prefix(10).joined(separator: ", "))
        case .tooManyEntries:
            NodeError(
                .full,
                "\(name) is full: a record's counters and sets may have \(RecordLimits.standard.entryCount) entries, "
                    + "removed elements included; write fewer at once, or drop old entries with 'auto-cluster-sync compact'"
            )
        }
    }
}
