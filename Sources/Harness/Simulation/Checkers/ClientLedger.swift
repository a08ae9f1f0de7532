internal import ACSReplicatedData
internal import Transport

/// What clients did and were told. The checkers of data rely on nothing else.
///
/// The ledger keeps every write to every register, and judges replicas by one rule: the write with the greatest (time,
/// origin) stands. In a record, only the writes of lives that no delete has ended count, and in a todo those of its latest
/// create. The rule is written out here again, so that a mistake in `Row.merged` does not hide itself.
package struct ClientLedger: Sendable {
    /// One write to one register.
    struct Version<Value: Hashable & Sendable>: Sendable {
        var value: Value
        var stamp: Stamp
        var span: Span
        /// The client was told that the write is done.
        var isAcknowledged: Bool
        /// For a field of a record, if the outcome is known.
        var field: UserRecord.Field?
        /// For a write to a todo: the presence that it has met, or made.
        var life: Stamp?

        /// Whether the row is a later todo than the one that this write has met.
        func hasEnded(in row: Row?) -> Bool {
            guard let life, let row else { return false }
            return life < row.presence.stamp
        }

        func isLater(than other: Stamp) -> Bool {
            (stamp.time.rawValue, stamp.origin.rawValue) > (other.time.rawValue, other.origin.rawValue)
        }
    }

    /// When a write was made, in virtual time.
    struct Span: Sendable {
        var askedAt: EngineInstant
        var answeredAt: EngineInstant
        /// The stamp is close to the true time, or its node heard so many right clocks that it had to be.
        var isTimely: Bool
        /// No clock had shown a later time when the write was asked for, in milliseconds. A write with a later stamp is
        /// newer for certain, however wrong the clocks are. `nil`: unknown.
        var horizon: Int64?

        /// For a write that no client has asked for.
        static let ofNode = Span(askedAt: .zero, answeredAt: .zero, isTimely: false)
    }

    /// Every write to one todo, by register.
    struct Todo: Sendable {
        var presence: [Version<Presence>] = []
        var text: [Version<ByteString>] = []
        var completed: [Version<Bool>] = []
        /// For a record: creates may have ended the lives before this stamp, as over an expired record.
        var replacedUpTo: Stamp = .least

        /// The lives of a record before these stamps have ended, for certain and perhaps.
        var ends: (certain: Stamp, possible: Stamp) {
            let deletes: [Version<Presence>] = presence.filter { $0.value == .deleted }
            return (
                deletes.filter(\.isAcknowledged).map(\.stamp).max() ?? .least,
                deletes.map(\.stamp).reduce(replacedUpTo, max)
            )
        }

        /// Without the writes of lives that may have ended.
        var living: Todo {
            var (todo, end): (Todo, Stamp) = (self, ends.possible)
            todo.text.removeAll { $0.field.map { $0.life < end } ?? false }
            todo.completed.removeAll { $0.field.map { $0.life < end } ?? false }
            return todo
        }

        /// Without the writes to the todos that this row has replaced.
        func since(_ row: Row?) -> Todo {
            var todo: Todo = self
            todo.text.removeAll { $0.hasEnded(in: row) }
            todo.completed.removeAll { $0.hasEnded(in: row) }
            return todo
        }

        /// Whether the row has a write to an earlier todo. A damaged row does not tell which todo it was.
        func hasEarlierWrite(in row: Row) -> Bool {
            func isEarlier<Value>(_ versions: [Version<Value>], _ stamp: Stamp?) -> Bool {
                let writes: [Version<Value>] = versions.filter { $0.stamp == stamp }
                return !writes.isEmpty && writes.allSatisfy { $0.life != .least && $0.hasEnded(in: row) }
            }
            return isEarlier(text, row.text?.stamp) || isEarlier(completed, row.completed?.stamp)
        }

        /// Without the writes that these rescued records have. A create that never saw them may be later.
        func without(_ rescued: [RowHeader]) -> Todo {
            func isRescued(_ field: UserRecord.Field?) -> Bool {
                guard let field else { return false }
                return rescued.contains { $0.presenceStamp == field.life && $0.latestStamp >= field.stamp }
            }
            var todo: Todo = self
            todo.text.removeAll { isRescued($0.field) }
            todo.completed.removeAll { isRescued($0.field) }
            return todo
        }
    }

    private(set) var todos: [ByteString: Todo] = [:]
    /// Writes that clients were told are done.
    package private(set) var acknowledgedCount = 0

    /// A bit was flipped on some disk. The store gives damaged registers the least stamp, so that those are no invented
    /// writes.
    var allowsDamage = false

    /// The latest time that a write has arrived at or was stamped with, in milliseconds.
    private(set) var latestMilliseconds: Int64 = 0

    /// The writes of other programs, and the nodes that stamp them. Each copy of the file stamps a write that waits
    /// in it. These writes change no counter.
    private var outside: [ByteString: [(kind: WriteKind, origin: NodeID)]] = [:]

    init() {}

    /// The values of this write are no invention, whatever time their stamps have.
    mutating func allow(_ write: OutsideWrite, by origin: NodeID) {
        outside[write.key, default: []].append((write.kind, origin))
    }

    /// A node has moved a client's text to this stamp.
    mutating func allow(text: Register<ByteString>, of key: ByteString) {
        todos[key]?.text.append(Version(value: text.value, stamp: text.stamp, span: .ofNode, isAcknowledged: false))
    }

    /// A node has repeated a client's delete or create, which ends the earlier lives.
    mutating func allow(presence: Register<Presence>, of key: ByteString) {
        guard var todo = todos[key] else { return }
        todo.presence.append(
            Version(value: presence.value, stamp: presence.stamp, span: .ofNode, isAcknowledged: false))
        todo.replacedUpTo = max(todo.replacedUpTo, presence.stamp)
        todos[key] = todo
    }

    /// The lives of the record before this stamp are accounted for.
    mutating func noteEnd(of key: ByteString, upTo stamp: Stamp) { todos[key]?.replacedUpTo = stamp }

    mutating func noteTime(_ milliseconds: Int64) { latestMilliseconds = max(latestMilliseconds, milliseconds) }

    /// Records a client's write that a node has committed. `row` is the todo after it; the write is those registers
    /// that have the latest stamp of the row. `record`: the same as a record, with the row `before`.
    mutating func committed(
        _ row: Row, _ span: Span, isAcknowledged: Bool, record: UserRecord? = nil, over before: Row? = nil
    ) {
        if isAcknowledged { acknowledgedCount += 1 }
        let stamp = row.latestStamp
        noteTime(stamp.time.milliseconds)
        func version<Value>(_ register: Register<Value>?, _ name: ArraySlice<UInt8> = []) -> Version<Value>? {
            guard let register, register.stamp == stamp else { return nil }
            return Version(
                value: register.value, stamp: stamp, span: span, isAcknowledged: isAcknowledged,
                field: record?.fields.shown(name), life: Things.key(row.key).kind == .todo ? row.presence.stamp : nil)
        }
        if !row.isDeleted, row.presence.stamp == stamp, Things.key(row.key).kind == .record {
            let seen: Stamp = before.map { Stamp(time: $0.latestStamp.time.successor, origin: NodeID(0)) } ?? .least
            let end: Stamp = record.map { $0.since == stamp ? stamp : min($0.since, seen) } ?? stamp
            let earlier: Stamp = todos[row.key]?.replacedUpTo ?? .least
            todos[row.key, default: Todo()].replacedUpTo = max(end, earlier)
        }
        if let new = version(row.presence) { todos[row.key, default: Todo()].presence.append(new) }
        if let new = version(row.text, Things.text) { todos[row.key, default: Todo()].text.append(new) }
        if let new = version(row.completed, Things.completed) { todos[row.key, default: Todo()].completed.append(new) }
    }

    /// Whether `row` shows an acknowledged write, and `held` has neither that write nor a later one that replaces it.
    func isLacking(_ row: EncodedRow, in held: EncodedRow?) -> Bool {
        guard let todo = todos[row.key.text] else { return false }
        guard let record = row.record else { return isLacking(row.row, todo.since(held?.row), in: held?.row) }
        let written: [UserRecord.Field] =
            todo.text.filter(\.isAcknowledged).compactMap(\.field)
            + todo.completed.filter(\.isAcknowledged).compactMap(\.field)
        return record.fields.contains { written.contains($0) && held?.record?.settles($0) != true }
            || isLacking(
                Row(key: row.key.text, presence: record.presence, text: nil, completed: nil), todo, in: held?.todo)
    }

    private func isLacking(_ row: Row, _ todo: Todo, in held: Row?) -> Bool {
        let end = held.flatMap { $0.isDeleted ? $0.presence.stamp : nil }
        func isLacking<Value>(_ versions: [Version<Value>], _ stamp: Stamp?, _ heldStamp: Stamp?) -> Bool {
            guard let stamp, versions.contains(where: { $0.isAcknowledged && $0.stamp == stamp }) else { return false }
            return ![heldStamp, end].contains { $0.map { $0 >= stamp } ?? false }
        }
        return isLacking(todo.presence, row.presence.stamp, held?.presence.stamp)
            || isLacking(todo.text, row.text?.stamp, held?.text?.stamp)
            || isLacking(todo.completed, row.completed?.stamp, held?.completed?.stamp)
    }

    /// A database is thrown away. Writes that it held and that none of `survivors` has are no longer expected,
    /// whichever node acknowledged them. Returns those writes.
    mutating func exempt(_ discarded: any Replica, survivors: [any Replica]) -> Set<ExcuseLedger.Write> {
        var exempted: Set<ExcuseLedger.Write> = []
        let survivors = survivors.map(\.rows)
        for (key, discarded) in discarded.rows {
            guard var todo = todos[key] else { continue }
            let held = survivors.compactMap { $0[key] }
            func exempt<Value>(_ versions: inout [Version<Value>], _ stamp: (Row) -> Stamp) {
                for (index, version) in versions.enumerated() where version.isAcknowledged {
                    func has(_ row: EncodedRow) -> Bool {
                        // A later create that never saw a delete does not hold it.
                        if version.value as? Presence == .deleted, let record = row.record {
                            return record.since >= version.stamp
                        }
                        if let life = version.life, life != .least, life != row.header.presenceStamp {
                            return life < row.header.presenceStamp
                        }
                        return version.field.flatMap { row.record?.settles($0) } ?? (stamp(row.todo) >= version.stamp)
                    }
                    guard has(discarded), !held.contains(where: has) else { continue }
                    versions[index].isAcknowledged = false
                    exempted.insert(.init(key: key, stamp: version.stamp))
                }
            }
            exempt(&todo.presence) { $0.presence.stamp }
            exempt(&todo.text) { $0.text?.stamp ?? $0.presence.stamp }
            exempt(&todo.completed) { $0.completed?.stamp ?? $0.presence.stamp }
            todos[key] = todo
        }
        return exempted
    }
}

// What a replica must hold in the end.
extension ClientLedger {
    /// Whether a delete of this key has anything left to end. An old image may delete a row again whose delete is collected.
    /// An expired record that is reported as deleted has the stamp of its own create.
    func hasUncollectedCreate(of key: ByteString, upTo end: Stamp? = nil, _ graveyard: Graveyard) -> Bool {
        guard graveyard.graves[key] != nil, let writes = todos[key]?.presence else { return true }
        return writes.contains { write in
            write.value != .deleted && end.map { write.stamp <= $0 } ?? true && !graveyard.hasEnded(key, write.stamp)
        }
    }

    /// What is wrong with a replica: the first fault of each kind. `holds`: whether it is to have the row of a key.
    func faults(
        of replica: any Replica, _ graveyard: Graveyard = Graveyard(), holds: (ByteString) -> Bool = { _ in true }
    ) -> [(
        checker: Violation.Checker, detail: String
    )] {
        var faults: [(checker: Violation.Checker, detail: String)] = []
        func report(_ checker: Violation.Checker, _ detail: String) {
            if !faults.contains(where: { $0.checker == checker }) { faults.append((checker, detail)) }
        }
        let rows = replica.rows
        for key in todos.keys.sorted() where holds(key) {
            guard let todo = todos[key], !graveyard.isContested(key, Self.latest(todo.presence)?.stamp ?? .least) else {
                continue
            }
            // A collected delete that stands has taken the later registers of its row along.
            if rows[key]?.todo.isDeleted != false, graveyard.hasEnded(key, Self.latest(todo.presence)?.stamp ?? .least)
            {
                continue
            }
            if rows[key] == nil, !hasUncollectedCreate(of: key, graveyard) { continue }
            let expected: Todo = todo.living.since(rows[key]?.todo).without(graveyard.rescued[key] ?? [])
            if let fault = Self.loss(expected, rows[key]?.todo) { report(fault, "\(key)") }
            if let row = rows[key]?.todo, todo.hasEarlierWrite(in: row) {
                report(.resurrection, "\(key) has an edit of an earlier todo")
            }
            if let record = rows[key]?.record, !record.isDeleted,
                record.fields.contains(where: {
                    $0.life < todo.ends.certain && $0.life != .least && !graveyard.isContested(key, $0.life)
                })
            {
                report(.resurrection, "\(key) has a field of a deleted life")
            }
        }
        for row in replica.sortedRows where !row.key.isBookkeeping {
            if let fault = invention(row.todo) { report(.inventedWrite, "\(row.key): \(fault)") }
        }
        return faults
    }

    /// The last acknowledged write to each register of a contested todo that the replica lacks.
    func contestedLosses(in replica: any Replica, _ graveyard: Graveyard) -> [(ExcuseLedger.Write, Excuse)] {
        let rows: [ByteString: EncodedRow] = replica.rows
        return graveyard.contested.flatMap { key, contest -> [(ExcuseLedger.Write, Excuse)] in
            guard let todo = todos[key]?.since(rows[key]?.todo),
                case let presence = Self.latest(todo.presence)?.stamp ?? .least,
                graveyard.isContested(key, presence) || graveyard.rescued[key] != nil,
                rows[key]?.todo.isDeleted == false || !graveyard.hasEnded(key, presence),
                Self.loss(todo.living, rows[key]?.todo) != nil
            else { return [] }
            let row: Row? = rows[key]?.todo
            let registers: [(written: Stamp?, found: Stamp?)] = [
                (Self.latest(todo.presence)?.stamp, row?.presence.stamp),
                (Self.latest(todo.living.text)?.stamp, row?.text?.stamp),
                (Self.latest(todo.living.completed)?.stamp, row?.completed?.stamp),
            ]
            return registers.compactMap { written, found in
                guard let written, written != found else { return nil }
                return (.init(key: key, stamp: written), contest.excuse)
            }
        }
    }

    private static func loss(_ todo: Todo, _ row: Row?) -> Violation.Checker? {
        let needed = (latest(todo.presence), latest(todo.text), latest(todo.completed))
        if needed.0 == nil && needed.1 == nil && needed.2 == nil { return nil }
        guard let row else { return .lostWrite }
        if let presence = needed.0, presence.isLater(than: row.presence.stamp) {
            return presence.value == .deleted && row.presence.value != .deleted ? .resurrection : .lostWrite
        }
        // A delete also ends earlier writes to the other registers.
        let end = row.presence.value == .deleted ? row.presence.stamp : nil
        if let text = needed.1, end.map(text.isLater) ?? true, row.text.map({ text.isLater(than: $0.stamp) }) ?? true {
            return .lostWrite
        }
        if let tick = needed.2, end.map(tick.isLater) ?? true,
            row.completed.map({ tick.isLater(than: $0.stamp) }) ?? true
        {
            return .lostWrite
        }
        return nil
    }

    private func invention(_ row: Row) -> String? {
        guard var todo = todos[row.key] ?? outside[row.key].map({ _ in Todo() }) else { return "nobody wrote it" }
        func allow<Value>(
            _ value: Value?, as register: Register<Value>?, by origin: NodeID, _ all: inout [Version<Value>]
        ) {
            guard let value, let stamp = register?.stamp, stamp.origin == origin else { return }
            all.append(Version(value: value, stamp: stamp, span: .ofNode, isAcknowledged: false))
        }
        for (kind, origin) in outside[row.key] ?? [] {
            let (presence, text, completed): (Presence?, String?, Bool?) =
                switch kind {
                case .create(let text): (row.isDeleted ? nil : row.presence.value, text, false)
                case .update(let text, let completed): (nil, text, completed)
                case .delete: (.deleted, nil, nil)
                }
            allow(presence, as: row.presence, by: origin, &todo.presence)
            allow(text.map { ByteString($0) }, as: row.text, by: origin, &todo.text)
            allow(completed, as: row.completed, by: origin, &todo.completed)
        }
        if !contains(todo.presence, row.presence) { return "its presence" }
        if let text = row.text, !contains(todo.text, text) { return "its text" }
        let isDefault: Bool = Things.key(row.key).kind == .record && row.completed == Register(false, .least)
        if let completed = row.completed, !isDefault, !contains(todo.completed, completed) { return "its tick" }
        if row.presence.value != .deleted, row.text == nil || row.completed == nil { return "it is not whole" }
        return nil
    }

    private static func latest<Value>(_ versions: [Version<Value>]) -> Version<Value>? {
        var latest: Version<Value>?
        for version in versions where version.isAcknowledged {
            if latest.map({ version.isLater(than: $0.stamp) }) ?? true { latest = version }
        }
        return latest
    }

    private func contains<Value>(_ versions: [Version<Value>], _ register: Register<Value>) -> Bool {
        if allowsDamage, register.stamp == .least { return true }
        return versions.contains { $0.stamp == register.stamp && $0.value == register.value }
    }
}

// The order of writes as clients saw it.
extension ClientLedger {
    /// If two writes are further apart than this, the later one has the later stamp, whichever nodes made them. This
    /// covers the difference of two clocks, and how far a stamp may be ahead of its clock.
    static let longestDisorder: Duration = .seconds(20)

    /// Todos whose writes were made in another order than their stamps say. A todo with a write under a wrong clock is
    /// left out.
    var disorders: [String] {
        todos.keys.sorted().flatMap { key -> [String] in
            guard let todo = todos[key], todo.isTimely else { return [] }
            return [
                Self.disorder(todo.presence).map { "\(key), its presence: \($0)" },
                Self.disorder(todo.text).map { "\(key), its text: \($0)" },
                Self.disorder(todo.completed).map { "\(key), its tick: \($0)" },
            ].compactMap { $0 }
        }
    }

    /// Todos where a write that waited has won over a newer one that was acknowledged. The client of the first write may
    /// have given it up, and made the newer one.
    var overtakings: [String] {
        todos.keys.sorted().compactMap { key in
            guard let todo = todos[key] else { return nil }
            let found = Self.overtaking(todo.presence) ?? Self.overtaking(todo.text) ?? Self.overtaking(todo.completed)
            return found.map { "\(key): \($0)" }
        }
    }

    private static func overtaking<Value>(_ versions: [Version<Value>]) -> String? {
        for old in versions {
            guard let horizon = old.span.horizon, old.stamp.time.milliseconds > horizon else { continue }
            let newer = versions.first {
                $0.isAcknowledged && $0.span.askedAt > old.span.askedAt && $0.stamp.time.milliseconds > horizon
                    && old.isLater(than: $0.stamp)
            }
            if let newer { return "a write of \(old.span.askedAt) has won over one of \(newer.span.askedAt)" }
        }
        return nil
    }

    private static func disorder<Value>(_ versions: [Version<Value>]) -> String? {
        let ended = versions.filter(\.isAcknowledged).sorted { $0.span.answeredAt < $1.span.answeredAt }
        var begun = ended
        begun.sort { $0.span.askedAt < $1.span.askedAt }
        var greatest: Version<Value>?
        var next = ended.startIndex
        for version in begun {
            while next < ended.endIndex, ended[next].span.answeredAt + longestDisorder < version.span.askedAt {
                if greatest.map({ ended[next].isLater(than: $0.stamp) }) ?? true { greatest = ended[next] }
                next += 1
            }
            if let greatest, greatest.isLater(than: version.stamp) {
                return "asked at \(version.span.askedAt), after the answer at \(greatest.span.answeredAt)"
            }
        }
        return nil
    }
}

extension ClientLedger.Todo {
    fileprivate var isTimely: Bool {
        presence.allSatisfy(\.span.isTimely) && text.allSatisfy(\.span.isTimely)
            && completed.allSatisfy(\.span.isTimely)
    }
}
