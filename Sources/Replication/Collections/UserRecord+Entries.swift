internal import Transport

/// Counters and sets. The plain register of such a field is its base, and its entries apply to that.
extension UserRecord {
    /// The name of an entry is that of its field, this byte, and a suffix.
    enum EntryKind: UInt8 {
        /// The sum of one writer's increments. The suffix is the writer's 8 bytes.
        case share = 0x2b
        /// The same share, as the write of the base has seen it. It counts only with the stamp of the base.
        case offset = 0x2d
        /// True, or null once the element is removed. The suffix is the element. It counts unless the base is later.
        case element = 0x2e

        func name(_ field: ArraySlice<UInt8>, _ suffix: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
            var name: [UInt8] = []
            name.reserveCapacity(field.count + 1 + suffix.count)
            name += field
            name.append(rawValue)
            name += suffix
            return name[...]
        }
    }

    /// What a share adds to the base. Totals wrap around, so only this difference has to fit into 64 bits.
    func contribution(of share: Field, base: Field?) -> Int64 {
        guard let base, !entries.shown(.offset, of: base.name).isEmpty else { return share.value.count }
        let offset: Field? = entries.shown(EntryKind.offset.name(share.fieldName, share.suffix))
        // An offset has the life of its share, so it never applies to a share that has begun anew.
        let applies: Bool = offset?.stamp == base.stamp && offset?.life == share.life
        return share.value.count &- (applies ? offset?.value.count ?? 0 : 0)
    }

    /// The base with its entries. A sum stops at the ends of 64 bits.
    func value(of name: ArraySlice<UInt8>, base: Field?) -> FieldValue {
        let plain: FieldValue = base?.value ?? .null
        let shares: ArraySlice<Field> = entries.shown(.share, of: name)
        let summed = Int128(summedContribution(to: name, base: base))
        let change: Int128 = shares.reduce(summed) { $0 + Int128(contribution(of: $1, base: base)) }
        let elements: [Field] = entries.shown(.element, of: name).filter { $0.stamp >= base?.stamp ?? .least }
        // A field that was declared with both types shows the one that was written last.
        if let last = elements.lazy.map({ $0.stamp }).max(), change == 0 || shares.allSatisfy({ $0.stamp < last }) {
            var set: StringSet = StringSet(plain) ?? StringSet()
            for element in elements { set[element.suffix] = element.value != .null }
            return set.value
        }
        guard change != 0 else { return plain }
        return FieldValue(.integer(Int64(clamping: Int128(plain.count) + change)))
    }
}

extension UserRecord.Field {
    /// The name of the field that a register belongs to.
    var fieldName: ArraySlice<UInt8> { name.prefix { UserRecord.EntryKind(rawValue: $0) == nil } }

    /// `nil` for a plain register.
    var entryKind: UserRecord.EntryKind? { name.dropFirst(fieldName.count).first.flatMap(UserRecord.EntryKind.init) }

    /// The writer or the element of an entry.
    var suffix: ArraySlice<UInt8> { name.dropFirst(fieldName.count + 1) }

    var isValidEntry: Bool {
        guard !isNote else { return EntryNote(self)?.admits(value) == true }
        guard let kind = entryKind, RowKey.isFieldName(fieldName), value.bytes.count <= 8 else { return false }
        return kind == .element ? suffix.count <= StringSet.maxElementBytes : suffix.count == 8
    }
}

extension FieldValue {
    /// What a counter shows: 0 for null, and for a value of another type.
    package var count: Int64 { if case .integer(let value) = content(as: .integer) { value } else { 0 } }
}
