extension UserRecord {
    /// One named register.
    package struct Field: Hashable, Sendable {
        /// For a plain value see `RowKey.isFieldName` and `expiryName`, and for an entry `EntryKind`.
        package let name: ArraySlice<UInt8>
        package let value: FieldValue
        /// When and by which node it was written. A default has the least stamp, so any written value beats it.
        package let stamp: Stamp
        /// The latest create that the writer knew. A delete after that create drops the register, whatever its stamp.
        package let life: Stamp

        /// Without a `life`, the register has the form of version 3: only a delete after its stamp drops it.
        package init(name: ArraySlice<UInt8>, value: FieldValue, stamp: Stamp, life: Stamp? = nil) {
            (self.name, self.value, self.stamp, self.life) = (name, value, stamp, life ?? stamp)
        }

        var latestStamp: Stamp { max(stamp, life) }

        func precedes(_ other: Self) -> Bool {
            let order: Int = name.order(to: other.name)
            guard order == 0 else { return order < 0 }
            return (life, stamp) == (other.life, other.stamp)
                ? value.precedes(other.value) : (life, stamp) < (other.life, other.stamp)
        }

        /// The registers that a record keeps, ascending by name and life.
        ///
        /// A register goes if its life has ended, or if another one of its name is as late in both life and stamp. So a
        /// name has several only after concurrent creates. The first of them has the latest stamp, and is shown. The
        /// others stay, since a delete may yet end the first one's life.
        static func reduced(_ all: consuming [Self], since: Stamp) -> [Self] {
            var kept: [Self] = all
            guard !isReduced(kept, since: since) else { return kept }
            if kept.indices.dropFirst().contains(where: { kept[$0].precedes(kept[$0 - 1]) }) {
                kept.sort { $0.precedes($1) }
            }
            // The registers that stay move to the front, before `end`.
            var end: Int = 0
            for index in kept.indices where kept[index].life >= since {
                var repeatsName: Bool { end > 0 && kept[end - 1].name.order(to: kept[index].name) == 0 }
                while repeatsName, kept[end - 1].stamp <= kept[index].stamp { end -= 1 }
                kept.swapAt(end, index)
                end += 1
            }
            kept.removeLast(kept.count - end)
            return kept
        }

        /// Whether `reduced` has nothing to do, for the usual case of one register a name.
        private static func isReduced(_ all: [Self], since: Stamp) -> Bool {
            all.indices.allSatisfy {
                all[$0].life >= since && ($0 == 0 || all[$0 - 1].name.order(to: all[$0].name) < 0)
            }
        }
    }
}

/// The registers of a record, in the order of `Field.reduced`.
extension [UserRecord.Field] {
    /// The first register of each name.
    package var shown: [Element] {
        indices.filter { $0 == 0 || self[$0 - 1].name.order(to: self[$0].name) != 0 }.map { self[$0] }
    }

    /// The first register of this name.
    package func shown(_ name: ArraySlice<UInt8>) -> Element? { firstIndex(named: name).map { self[$0] } }

    /// The registers of this name.
    func all(named name: ArraySlice<UInt8>) -> ArraySlice<Element> {
        firstIndex(named: name).map { first in self[first...].prefix { $0.name == name } } ?? []
    }

    /// The first register of each entry of this kind and field.
    func shown(_ kind: UserRecord.EntryKind, of field: ArraySlice<UInt8>) -> ArraySlice<Element> {
        let all: Range<Int> = range(of: kind, field)
        let repeatsName: Bool = all.dropFirst().contains { self[$0 - 1].name.order(to: self[$0].name) == 0 }
        return repeatsName ? Array(self[all]).shown[...] : self[all]
    }

    /// The places of the entries of this kind and field.
    func range(of kind: UserRecord.EntryKind, _ field: ArraySlice<UInt8>) -> Range<Int> {
        func order(_ name: ArraySlice<UInt8>) -> Int {
            let order: Int = name.prefix(field.count).order(to: field)
            guard order == 0 else { return order }
            return name.count == field.count ? -1 : Int(name[name.startIndex + field.count]) - Int(kind.rawValue)
        }
        guard let first = firstIndex(by: order) else { return 0..<0 }
        return first..<(firstIndex(by: { order($0) > 0 ? 0 : -1 }) ?? count)
    }

    var latestStamp: Stamp { indices.reduce(.least) { Swift.max($0, self[$1].latestStamp) } }

    /// The registers of both, in order. A register that both have comes once.
    func interleaved(with other: Self) -> Self {
        guard !isEmpty, !other.isEmpty else { return isEmpty ? other : self }
        var (all, next): (Self, Int) = ([], 0)
        all.reserveCapacity(count + other.count)
        for their in other {
            while next < count {
                if self[next].stamp == their.stamp, self[next] == their {
                    next += 1
                    break
                }
                guard self[next].precedes(their) else { break }
                all.append(self[next])
                next += 1
            }
            all.append(their)
        }
        all += self[next...]
        return all
    }

    func firstIndex(named name: ArraySlice<UInt8>) -> Int? { firstIndex(by: { $0.order(to: name) }) }

    /// A binary search for the first name whose `order` is 0.
    @inline(__always)
    private func firstIndex(by order: (ArraySlice<UInt8>) -> Int) -> Int? {
        var (low, high, found): (Int, Int, Int?) = (0, count, nil)
        while low < high {
            let middle: Int = (low + high) / 2
            let order: Int = order(self[middle].name)
            if order == 0 { found = middle }
            if order < 0 { low = middle + 1 } else { high = middle }
        }
        return found
    }
}

extension ArraySlice<UInt8> {
    /// Negative if these bytes come first, and 0 if both are equal.
    package func order(to other: Self) -> Int {
        withUnsafeBufferPointer { own in
            other.withUnsafeBufferPointer { other in
                for index in 0..<Swift.min(own.count, other.count) where own[index] != other[index] {
                    return Int(own[index]) - Int(other[index])
                }
                return own.count - other.count
            }
        }
    }
}
