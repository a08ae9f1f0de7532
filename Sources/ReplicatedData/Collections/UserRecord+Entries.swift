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

        func name(_ field: ArraySlice<UInt8>, _ writer: UInt64) -> ArraySlice<UInt8> {
            name(field, withUnsafeBytes(of: writer.bigEndian, ArraySlice.init))
        }
    }

    /// What a share adds to the base. Totals wrap around, so only this difference has to fit into 64 bits.
    func contribution(of share: Field, base: Field?) -> Int64 {
        guard let base, !entries.shown(.offset, of: base.name).isEmpty else { return share.value.count }
        return share.value.count &- (offset(of: share, base: base)?.value.count ?? 0)
    }

    /// The offset that applies to a share. It has the life of its share, so it never applies to one that has begun anew.
    func offset(of share: Field, base: Field) -> Field? {
        entries.shown(EntryKind.offset.name(share.fieldName, share.suffix)).flatMap {
            $0.stamp == base.stamp && $0.life == share.life ? $0 : nil
        }
    }

    /// The stamp of the last increment of each share.
    package var shareStamps: [Stamp] {
        entryFieldNames.flatMap { name in
            entries[entries.range(of: .share, name)].filter { !$0.isCorrection }.map { $0.stamp }
        }
    }

    /// The fields that have entries, in ascending order.
    var entryFieldNames: [ArraySlice<UInt8>] {
        var (names, next): ([ArraySlice<UInt8>], Int) = ([], 0)
        while next < entries.count, !entries[next].isNote, let kind = entries[next].entryKind {
            let name: ArraySlice<UInt8> = entries[next].fieldName
            if names.last != name { names.append(name) }
            next = max(next + 1, entries.range(of: kind, name).upperBound)
        }
        return names
    }

    /// Whether the field's value is a set in its one spelling. One that was also declared as a counter shows the later kind.
    package func showsElements(of name: ArraySlice<UInt8>) -> Bool {
        let (base, elements): (Field?, ArraySlice<Field>) = (fields.shown(name), entries.shown(.element, of: name))
        guard let last = elements.indices.lazy.map({ elements[$0].stamp }).max(), last >= base?.stamp ?? .least
        else { return false }
        return entries.shown(.share, of: name).allSatisfy { $0.stamp < last } || change(of: name, base: base) == 0
    }

    /// Whether the field's value is certainly an integer or null. The answer needs no sum of the shares.
    package func showsInteger(of name: ArraySlice<UInt8>) -> Bool {
        let base: FieldValue = fields.shown(name)?.value ?? .null
        return (base == .null || base.type == .integer) && entries.shown(.element, of: name).isEmpty
    }

    /// The base with its entries. A sum stops at the ends of 64 bits.
    func value(of name: ArraySlice<UInt8>, base: Field?) -> FieldValue {
        let plain: FieldValue = base?.value ?? .null
        guard showsElements(of: name) else {
            let change: Int128 = change(of: name, base: base)
            return change == 0 ? plain : FieldValue(.integer(Int64(clamping: Int128(plain.count) + change)))
        }
        // Both the entries and the assigned elements ascend, so one pass merges them.
        let (edits, since): (ArraySlice<Field>, Stamp) = (entries.shown(.element, of: name), base?.stamp ?? .least)
        var assigned: ArraySlice<ArraySlice<UInt8>> = (StringSet.sortedElements(of: plain) ?? [])[...]
        var elements: [ArraySlice<UInt8>] = []
        for index in edits.indices where edits[index].stamp >= since {
            let element: ArraySlice<UInt8> = edits[index].name.dropFirst(name.count + 1)
            while let first = assigned.first, first.order(to: element) <= 0 {
                if assigned.removeFirst() != element { elements.append(first) }
            }
            if edits[index].value != .null { elements.append(element) }
        }
        return StringSet.value(ofSorted: assigned.isEmpty ? elements : elements + assigned)
    }

    private func change(of name: ArraySlice<UInt8>, base: Field?) -> Int128 {
        let summed = Int128(summedContribution(to: name, base: base))
        return entries.shown(.share, of: name).reduce(summed) { $0 + Int128(contribution(of: $1, base: base)) }
    }
}

extension UserRecord.Field {
    /// The name of the field that a register belongs to.
    var fieldName: ArraySlice<UInt8> { name.prefix { UserRecord.EntryKind(rawValue: $0) == nil } }

    /// The same as `fieldName`, but a note belongs to the field whose entries it stands for.
    package var concernedField: ArraySlice<UInt8> { isNote ? fieldName.dropFirst() : fieldName }

    /// `nil` for a plain register.
    var entryKind: UserRecord.EntryKind? { name.dropFirst(fieldName.count).first.flatMap(UserRecord.EntryKind.init) }

    /// The writer or the element of an entry.
    var suffix: ArraySlice<UInt8> { name.dropFirst(fieldName.count + 1) }

    var isValidEntry: Bool {
        guard !isNote else { return EntryNote(self)?.admits(value) == true }
        return value.bytes.count <= 8
            && name.withUnsafeBufferPointer { name in
                guard let end = name.firstIndex(where: { UserRecord.EntryKind(rawValue: $0) != nil }),
                    RowKey.isFieldName(UnsafeBufferPointer(rebasing: name[..<end]))
                else { return false }
                let (kind, length): (UserRecord.EntryKind?, Int) = (.init(rawValue: name[end]), name.count - end - 1)
                return kind == .element ? length <= StringSet.maxElementBytes : length == 8
            }
    }
}

extension FieldValue {
    /// What a counter shows: 0 for null, and for a value of another type.
    package var count: Int64 { if case .integer(let value) = content(as: .integer) { value } else { 0 } }
}
