/// A record of a collection, as replicas exchange it: presence, and a register for each field. It describes itself, so a
/// node needs no declaration to merge it. A lattice under `merged(with:)`.
///
/// Two rules keep the merge associative, although nodes write different sets of fields:
/// - A field that is older than presence is dropped, in living records too. So a create begins anew.
/// - Beyond `maxFieldCount`, the latest fields stay. So the merge of two valid records is valid.
package struct UserRecord: Hashable, Sendable {
    /// One named register.
    package struct Field: Hashable, Sendable {
        /// ASCII: see `RowKey.isFieldName` and `expiryName`.
        package let name: ArraySlice<UInt8>
        /// What was written.
        package let value: FieldValue
        /// When and by which node it was written.
        package let stamp: Stamp

        /// Creates a field.
        package init(name: ArraySlice<UInt8>, value: FieldValue, stamp: Stamp) {
            (self.name, self.value, self.stamp) = (name, value, stamp)
        }

        fileprivate func precedes(_ other: Self) -> Bool { name.lexicographicallyPrecedes(other.name) }
    }

    /// Twice as many as a declaration may have, so that hidden fields find room.
    package static let maxFieldCount = 256

    /// Of the kind `record`.
    package let key: RowKey
    /// Whether the record exists.
    package let presence: Register<Presence>
    /// Sorted by name.
    package let fields: [Field]

    /// Sorts the fields, whose names must differ, and applies the two rules.
    package init(key: RowKey, presence: Register<Presence>, fields: [Field] = []) {
        let isSorted = fields.indices.dropFirst().allSatisfy { fields[$0 - 1].precedes(fields[$0]) }
        var fields = isSorted ? fields : fields.sorted { $0.precedes($1) }
        if fields.contains(where: { $0.stamp < presence.stamp }) { fields.removeAll { $0.stamp < presence.stamp } }
        if fields.count > Self.maxFieldCount {
            let byAge = fields.sorted { $0.stamp == $1.stamp ? $0.precedes($1) : $0.stamp < $1.stamp }
            fields = byAge.suffix(Self.maxFieldCount).sorted { $0.precedes($1) }
        }
        self.init(key: key, presence: presence, validFields: fields)
    }

    init(key: RowKey, presence: Register<Presence>, validFields: [Field]) {
        (self.key, self.presence, fields) = (key, presence, validFields)
    }

    /// Whether the record is a tombstone.
    package var isDeleted: Bool { presence.value == .deleted }

    /// Milliseconds since 1970; `nil` for a tombstone.
    package var createdAtMilliseconds: Int64? {
        if case .created(let milliseconds) = presence.value { milliseconds } else { nil }
    }

    /// The greatest stamp in the record.
    package var latestStamp: Stamp { fields.reduce(presence.stamp) { max($0, $1.stamp) } }

    /// The record as replication knows it.
    package var header: RowHeader {
        RowHeader(key: key, presenceStamp: presence.stamp, isDeleted: isDeleted, latestStamp: latestStamp)
    }

    /// Whether key, names, values and times are within their limits.
    package var isValid: Bool {
        key.isRecordKey && latestStamp.time.milliseconds <= Stamp.maxMilliseconds
            && createdAtMilliseconds.map(Row.createdRange.contains) != false
            && fields.allSatisfy {
                (RowKey.isFieldName($0.name) || $0.name == Self.expiryName)
                    && $0.value.bytes.count <= FieldValue.maxBytes
            }
    }

    /// The value of a field; null if the record lacks it.
    package subscript(name: ArraySlice<UInt8>) -> FieldValue {
        name.withUnsafeBufferPointer { name in
            var (low, high) = (0, fields.count)
            while low < high {
                let middle = (low + high) / 2
                let order = fields[middle].name.withUnsafeBufferPointer { other in
                    for index in 0..<min(other.count, name.count) where other[index] != name[index] {
                        return Int(other[index]) - Int(name[index])
                    }
                    return other.count - name.count
                }
                if order == 0 { return fields[middle].value }
                if order < 0 { low = middle + 1 } else { high = middle }
            }
            return .null
        }
    }

    /// The least upper bound of both records, which must have the same key.
    package func merged(with other: Self) -> Self {
        precondition(key == other.key, "merging records of two keys")
        var (all, ours) = ([Field](), fields[...])
        all.reserveCapacity(max(fields.count, other.fields.count))
        for their in other.fields {
            while let our = ours.first, our.precedes(their) { all.append(ours.removeFirst()) }
            guard let our = ours.first, our.name == their.name else {
                all.append(their)
                continue
            }
            ours.removeFirst()
            let isOlder = our.stamp == their.stamp ? our.value.precedes(their.value) : our.stamp < their.stamp
            all.append(isOlder ? their : our)
        }
        return Self(key: key, presence: presence.merged(with: other.presence), fields: all + ours)
    }

    /// This record with some fields written. All others stay, known or not.
    package func writing(_ written: [Field]) -> Self {
        merged(with: Self(key: key, presence: presence, fields: written))
    }

    /// The record with other stamps. `move` must keep the order of times; no field ends before presence.
    package func restamped(_ move: (Stamp) -> Stamp) -> Self {
        let stamp = move(presence.stamp)
        return Self(
            key: key, presence: Register(presence.value, stamp),
            validFields: fields.map { Field(name: $0.name, value: $0.value, stamp: max(move($0.stamp), stamp)) })
    }
}
