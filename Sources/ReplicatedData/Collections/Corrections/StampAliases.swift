package import Transport

/// The stamps of one record that stand for earlier ones. See DESIGN.md, "Corrections".
///
/// The stamp of a repeat stands for that of the first execution. So does each stamp that a correction gives out. A corrected
/// record names its aliases, so a node needs no receipt to agree with it.
struct StampAliases {
    typealias Field = UserRecord.Field

    private static let prefix: [UInt8] = Array("acs_as_".utf8)
    private static let endPrefix: [UInt8] = Array("acs_as_end_".utf8)
    /// Of a stamp in base 36. Two of them fit into the name of a field.
    fileprivate static let digitCount: Int = 25

    /// Each value is less than its key.
    private var originals: [Stamp: Stamp] = [:]
    /// For the `since` of a repeated delete or a correction, those that it hides. It stands for the latest of them.
    private var ends: [Stamp: Set<Stamp>] = [:]
    /// The lives of repeated creates that a `PUT` has taken over, after the first record was deleted.
    private var takenOver: [Stamp: Stamp] = [:]

    /// Those that the versions name or prove, and those of the requests. Each request has its effects in order.
    init(in versions: [UserRecord], requests: [[Receipt.Effect]] = []) {
        for register in versions.flatMap(\.fields) where Self.isAlias(register) {
            let digits: ArraySlice<UInt8> = register.name.suffix(2 * Self.digitCount)
            guard let alias = Stamp(digits: digits.prefix(Self.digitCount)),
                let original = Stamp(digits: digits.dropFirst(Self.digitCount))
            else { continue }
            if register.name.starts(with: Self.endPrefix) {
                add(end: alias, for: original)
            } else {
                add(alias, for: original)
            }
        }
        // A key may have been used again after a delete, so only lives that stand side by side prove a repeat.
        let since: Stamp = versions.reduce(.least) { max($0, $1.since) }
        let creations: [Field] = versions.flatMap(\.creations).filter { $0.life >= since }
        for lives in Dictionary(grouping: creations, by: \.name).values.map({ $0.map(\.life).sorted() }) {
            for life in lives { add(life, for: lives[0]) }
        }
        let repeats: [(effect: Receipt.Effect, first: Receipt.Effect)] = requests.flatMap { effects in
            effects.dropFirst().map { ($0, effects[0]) }
        }
        for (effect, first) in repeats.sorted(by: { $0.effect.stamp < $1.effect.stamp }) {
            let date: Stamp = effect.date(after: first)
            if effect.deletes {
                add(end: effect.stamp, for: date)
            } else if canDate(effect.stamp, to: date, in: versions), !meetsSuccessor(effect, of: first, in: versions) {
                add(effect.stamp, for: date)
            }
        }
        guard !isEmpty else { return }
        let end: Stamp = versions.reduce(.least) { max($0, self.end($1.since)) }
        for version in versions {
            guard let put = version.fields.shown(UserRecord.putName), put.life != version.since,
                self[put.life] < end, end < put.life, end < self[put.stamp], version.lives == [put.life]
            else { continue }
            takenOver[put.life] = min(self[put.stamp], takenOver[put.life] ?? put.stamp)
        }
    }

    var isEmpty: Bool { originals.isEmpty && ends.isEmpty }

    /// The aliases of values and lives.
    var stamps: some Collection<Stamp> { originals.keys }

    static func isAlias(_ register: Field) -> Bool { register.stamp == .least && register.name.starts(with: prefix) }

    /// The original; any other stamp stands for itself.
    subscript(stamp: Stamp) -> Stamp { originals[stamp].map { self[$0] } ?? stamp }

    func life(_ life: Stamp) -> Stamp { takenOver[life] ?? self[life] }

    /// What a `since` stands for.
    func end(_ since: Stamp) -> Stamp {
        if let hidden = ends[since]?.map(end).max() { return hidden }
        guard since.origin == UserRecord.seenEnd else { return since }
        // A create has only the time of the tombstone that it has replaced. One that has replaced lives has ended them all.
        let deletes: [Stamp] = ends.keys.filter { $0.time == since.time && originals[$0] == nil }
        return deletes.map(end).max().map { Stamp(time: $0.time, origin: since.origin) } ?? since
    }

    /// Whether any write in this version is an alias.
    func hasAlias(in version: UserRecord) -> Bool {
        end(version.since) != version.since || originals[version.presence.stamp] != nil
            || (version.fields + version.entries).contains { originals[$0.stamp] != nil }
    }

    /// Whether this version has merged a repeat without knowing that it is one.
    func isUnaware(_ version: UserRecord) -> Bool {
        let own = StampAliases(in: [version])
        return originals.keys.contains { own.originals[$0] == nil && version.hasMark(for: $0) }
            || ends.keys.contains { own.ends[$0] == nil && $0.time <= version.since.time }
    }

    mutating func add(_ alias: Stamp, for original: Stamp) {
        guard original < originals[alias] ?? alias else { return }
        if let other = originals.updateValue(original, forKey: alias) { add(other, for: original) }
    }

    mutating func add(end since: Stamp, for original: Stamp) {
        if original.time < since.time { ends[since, default: []].insert(original) }
    }

    /// The registers that name the aliases among these stamps. They are null, so no read shows them.
    func registers(for stamps: Set<Stamp>, life: Stamp) -> [Field] {
        let times: Set<HybridTime> = Set(stamps.filter { $0.origin == UserRecord.seenEnd }.map(\.time))
        func isUsed(_ alias: Stamp) -> Bool { stamps.contains(alias) || times.contains(alias.time) }
        let names: [[UInt8]] =
            originals.keys.filter(isUsed).map { Self.prefix + $0.digits + self[$0].digits }
            + ends.keys.filter(isUsed).map { Self.endPrefix + $0.digits + end($0).digits }
        return names.map { Field(name: $0[...], value: .null, stamp: .least, life: life) }
    }

    /// Whether a repeated update has changed a record that was created after the end of the first execution's record. It then keeps
    /// its own time. Otherwise it would lose only some of its fields, and could give the others a new owner. That goes for all
    /// requests of a queue, which so keep their order.
    func meetsSuccessor(_ effect: Receipt.Effect, of first: Receipt.Effect, in versions: [UserRecord]) -> Bool {
        guard !effect.isCreate, !effect.deletes, !first.deletes else { return false }
        // One that has found nothing to change does not tell its record.
        guard !first.isIdle || first.date < self[effect.life] else { return false }
        return versions.contains { $0.lives.contains(effect.life) && self[first.life] < end($0.since) }
    }

    /// A repeat that has itself ended a life or a delete from after the first execution keeps its own time. Otherwise it
    /// would end its own record. That is right only if a delete has seen the first execution, or that has left the record deleted.
    private func canDate(_ stamp: Stamp, to first: Stamp, in versions: [UserRecord]) -> Bool {
        guard first.time > .zero else { return true }
        let holders: [UserRecord] = versions.filter { version in
            !version.isDeleted && version.lives.contains { $0 == stamp || originals[$0] == stamp }
        }
        return holders.isEmpty || holders.contains { !end($0.since).isEndByCreate || end($0.since) <= first }
            || versions.contains { ($0.isDeleted || $0.since > stamp) && $0.hasMark(for: first) }
    }
}

extension NodeID {
    /// The origins of the stamps that corrections give to values begin here.
    fileprivate static let firstOfAliases = NodeID(.max - 1 << 44)

    /// Whether this is such an origin, which belongs to no node.
    package var isOfAliases: Bool { self >= .firstOfAliases }
}

extension Stamp {
    /// The stamp of the same node just before this one, whose time must not be 0.
    var predecessor: Stamp { Stamp(time: HybridTime(rawValue: time.rawValue - 1), origin: origin) }

    /// A stamp just above this one, which beats no later write. Nodes that correct alike have the same `hash`.
    func nextAlias(hash: UInt64) -> Stamp {
        let steps: UInt64 = 1 << 24
        let isFull: Bool = origin.rawValue > .max - 2 * steps
        let start: NodeID = isFull ? .firstOfAliases : max(origin, .firstOfAliases)
        return Stamp(time: isFull ? time.successor : time, origin: NodeID(start.rawValue + 1 + hash % steps))
    }

    fileprivate var digits: [UInt8] {
        let text = String(UInt128(time.rawValue) << 64 | UInt128(origin.rawValue), radix: 36)
        return Array(repeating: UInt8(ascii: "0"), count: StampAliases.digitCount - text.utf8.count) + text.utf8
    }

    fileprivate init?(digits: ArraySlice<UInt8>) {
        guard let number = UInt128(String(decoding: digits, as: UTF8.self), radix: 36) else { return nil }
        self.init(time: HybridTime(rawValue: UInt64(number >> 64)), origin: NodeID(UInt64(truncatingIfNeeded: number)))
    }
}

extension UserRecord {
    /// Those of a living record.
    var lives: Set<Stamp> { Set(livesOfCreates + [presence.stamp]) }

    var hasAliases: Bool { fields.contains(where: StampAliases.isAlias) }
}

extension EncodedRow {
    /// The node that has made the row's latest write.
    package var writer: NodeID {
        let latest: Stamp = header.latestStamp
        guard latest.origin.isOfAliases, let record else { return latest.origin }
        // Release 0.8.0 has named no aliases.
        let origin: NodeID = StampAliases(in: [record])[latest].origin
        return origin.isOfAliases ? record.presence.stamp.origin : origin
    }
}
