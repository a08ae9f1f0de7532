internal import ACSReplicatedData
internal import ACSStore
internal import Transport

/// The texts that clients have written to records. Each leaves a trace.
struct TraceLedger {
    /// The acknowledged writes of a text.
    var texts: [ByteString: [UserRecord.Field]] = [:]
    /// The texts that a later write or delete has replaced on a node that showed them.
    var seen: Set<ExcuseLedger.Write> = []
    /// The writes whose node had given the same record a later stamp before, under a clock that was ahead.
    var backdated: Set<ExcuseLedger.Write> = []
    /// The texts, and the records of conflicts, that went with a database.
    var lostTexts: Set<ExcuseLedger.Write> = []
    var lostConflicts: Set<ByteString> = []
    /// For each database, its wall times when it entered as a guest.
    var entryTimes: [NodeID: [Int64]] = [:]
    /// For each database and key, the latest version that the database, or a copy of it, may not know of.
    private(set) var forgotten: [NodeID: [ByteString: Stamp]] = [:]

    mutating func noteSeen(_ row: Row?) {
        if let row, let text = row.text { seen.insert(.init(key: row.key, stamp: text.stamp)) }
    }

    mutating func noteForgotten(_ row: EncodedRow, by node: NodeID) {
        let earlier: Stamp = forgotten[node]?[row.key.text] ?? .least
        forgotten[node, default: [:]][row.key.text] = max(earlier, row.header.latestStamp)
    }
}

/// The promise of history.
extension World {
    /// A write has made this row, or may have.
    func noteTrace(of row: EncodedRow, over before: Row?, isAcknowledged: Bool) {
        guard let record = row.record else { return }
        let (stamp, text): (Stamp, UserRecord.Field?) = (record.latestStamp, record.fields.shown(Things.text))
        let earlier: [Stamp] = lives.versions[row.key.text]?.map(\.record.latestStamp) ?? []
        if earlier.contains(where: { $0.origin == stamp.origin && $0 > stamp }) {
            traces.backdated.insert(row.latestWrite)
        }
        lives.note(record, isAcknowledged: isAcknowledged)
        if nodes.contains(where: { $0.nodeID == stamp.origin && ($0.isCopy || $0.disk.isDamaged) }) {
            traces.noteForgotten(row, by: stamp.origin)
        }
        if before?.text?.stamp != text?.stamp { traces.noteSeen(before) }
        // The store of the service keeps conflicts only for declared collections, and `Things` declares the shared one.
        guard options.store == .memory || SiteKeys.site(of: row.key.text) == nil else { return }
        if isAcknowledged, let text, text.stamp == stamp { traces.texts[row.key.text, default: []].append(text) }
    }

    /// A database is thrown away or damaged, and with it what no other one has.
    func exemptTraces(in lost: any Replica, survivors: [[ByteString: EncodedRow]]) {
        for (key, row) in lost.rows {
            guard let record = row.record else { continue }
            let others: [UserRecord] = survivors.compactMap { $0[key]?.record }
            if Conflict.isKey(row.key), others.isEmpty { traces.lostConflicts.insert(key) }
            if let text = record.fields.shown(Things.text),
                !others.contains(where: { $0.fields.shown(Things.text) == text })
            {
                traces.lostTexts.insert(.init(key: key, stamp: text.stamp))
            }
            lives.noteLoss(of: record, survivors: others)
            for stamp in tallies.noteLoss(of: record, survivors: others) {
                excuses.exempt(.init(key: key, stamp: stamp), .lostDisk)
            }
        }
    }

    /// After the healing.
    func checkTraces() {
        let rows: [ByteString: EncodedRow] = reference.replica.rows
        for (key, texts) in traces.texts.sorted(by: { $0.key < $1.key }) {
            for text in texts where !lives.hasExpired(text, of: key) && !hasExpiredOutside(text, of: key) {
                checkTrace(of: text, key, in: rows)
            }
        }
    }

    /// A returning node rescues the values under the floor that it has missed, unless they have expired by then.
    private func hasExpiredOutside(_ text: UserRecord.Field, of key: ByteString) -> Bool {
        guard graveyard.rounds.contains(where: { text.stamp.time <= $0.floor.time }),
            let entry = traces.entryTimes[text.stamp.origin]?.first(where: { $0 > text.stamp.time.milliseconds })
        else { return false }
        let own: UserRecord? = lives.versions[key]?.first { $0.record.latestStamp == text.stamp }?.record
        return own?.isAlive(at: entry) == false
    }

    /// A text is current, was replaced by a write that had seen it, is a listed conflict, or has lost to an equal text.
    private func checkTrace(of text: UserRecord.Field, _ key: ByteString, in rows: [ByteString: EncodedRow]) {
        let write: ExcuseLedger.Write = .init(key: key, stamp: text.stamp)
        guard !traces.seen.contains(write), rows[key]?.record?.fields.shown(Things.text)?.stamp != text.stamp else {
            return
        }
        let conflict: Conflict = Conflict(
            key: Things.key(key), field: text.name, lost: text.value, kept: .null, stamp: text.stamp)
        let own: ByteString = conflict.ownKey.text
        guard rows[own]?.record.flatMap(Conflict.init)?.lost != text.value,
            ledger.todos[key]?.text.contains(where: {
                $0.stamp != text.stamp && $0.value.utf8.elementsEqual(text.value.bytes)
            }) != true
        else { return }
        guard let excuse = excuses.exempted[write] ?? excuse(forUntraced: text, key, conflict: own) else {
            return violate(.trace, "the text of \(key) at \(text.stamp) is gone without a trace")
        }
        excuses.exempt(write, excuse)
    }

    private func excuse(forUntraced text: UserRecord.Field, _ key: ByteString, conflict: ByteString) -> Excuse? {
        if traces.lostTexts.contains(.init(key: key, stamp: text.stamp)) || traces.lostConflicts.contains(conflict) {
            return .lostDisk
        }
        if !astray.isEmpty, traces.backdated.contains(.init(key: key, stamp: text.stamp)) { return .wrongClock }
        // A delete ends later writes too. Any other write replaces only earlier ones.
        let reach: Stamp = text.life < ledger.todos[key]?.ends.possible ?? .least ? text.life : text.stamp
        let origin: NodeID = text.stamp.origin
        let mayForget: Bool = excuses.unreliable[origin] != nil || synchronous == .normal
        if mayForget, reach <= traces.forgotten[origin]?[key] ?? .least {
            return .forgottenWrite
        }
        if let excuse = graveyard.excuse(for: key, life: text.life) { return excuse }
        // Beyond the retention, nobody can tell this text from a deleted one. Some node must have rescued it then.
        if graveyard.rounds.contains(where: { text.stamp.time <= $0.floor.time }),
            lives.rescued[key]?.contains(where: { $0.fields.shown(Things.text) == text }) == true
        {
            return .rescued
        }
        if nodes.contains(where: { $0.rescued.contains(conflict) }) { return .rescued }
        return graveyard.hasEnded(key, text.life) && (graveyard.expectsGuests || hasShortRetention)
            ? .collectedDelete : nil
    }
}

extension UserRecord {
    /// Whether the record has this write, a later one that replaces it, or a delete that ends it.
    func settles(_ write: Field) -> Bool { since > write.life || holds(write) }

    /// Whether the record has this write, a later one that replaces it, or a note that claims to stand for it. Only the
    /// clients' sums and elements tell whether that claim is true.
    func holds(_ write: Field) -> Bool { hasRegister(for: write) || entries.contains { $0.claims(write) } }

    /// The same without the notes.
    func hasRegister(for write: Field) -> Bool {
        (fields + entries).contains { $0.name == write.name && $0.life >= write.life && $0.stamp >= write.stamp }
    }
}

extension UserRecord.Field {
    /// Whether this is a sum that reaches the share, or a cut that reaches the element. The names of notes are written out
    /// here again, so that a mistake in the merge does not hide itself.
    func claims(_ write: Self) -> Bool {
        guard name.first == UInt8(ascii: "~"), write.stamp.time <= stamp.time, write.life <= life else { return false }
        let node: [UInt8] = withUnsafeBytes(of: write.stamp.origin.rawValue.bigEndian) { Array($0) }
        if write.name.starts(with: "count+".utf8) {
            // Releases up to 0.6.0 have a share under the node's id, which no sum takes in.
            return life == write.life && name.elementsEqual(Array("~count+".utf8) + node)
                && !write.name.suffix(8).elementsEqual(node)
        }
        guard write.name.starts(with: "tags.".utf8) else { return false }
        return name.elementsEqual(Array("~tags-".utf8) + node)
            || write.value != .null && name.elementsEqual("~tags-".utf8)
    }
}
