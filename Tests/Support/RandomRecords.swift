package import ACSReplicatedData
package import Transport

/// Records with few names, values and stamps, so that they often meet in a merge.
package struct RandomRecords {
    package var generator: SeededGenerator
    package var names = ["a", "b", "c", "Long_name_of_a_field_1"]
    /// The shares and offsets of the counter `a`, and the elements of the set `b`.
    package var entryNames = ["a+writer-1", "a+writer-2", "a-writer-1", "a-writer-2", "b.", "b.x", "b.é+y"]
    /// The nodes that may have marks.
    package var markCount = 3

    package init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

    package mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    package mutating func stamp() -> Stamp {
        Stamp(time: HybridTime(milliseconds: Int64(pick(5) + 1)), origin: NodeID(UInt64(pick(2) + 1)))
    }

    package mutating func value() -> FieldValue {
        let all: [FieldValue.Content] = [
            .null, .boolean(true), .integer(0), .integer(-129), .number(1.5), .string(""), .string("é\0"),
            .string(String(repeating: "x", count: 255)), .timestamp(milliseconds: 5), .json("[1]"),
        ]
        return FieldValue(all[pick(all.count)])
    }

    package mutating func record(_ id: String = "one", in collection: String = "things") -> UserRecord {
        let presence = Register(pick(3) == 0 ? Presence.deleted : .created(atMilliseconds: Int64(pick(2))), stamp())
        var fields: [UserRecord.Field] = []
        for name in names where pick(2) == 0 {
            fields.append(.init(name: ArraySlice(name.utf8), value: value(), stamp: stamp()))
        }
        return UserRecord(key: RowKey(.record, "\(collection)/\(id)"), presence: presence, fields: fields)
    }

    /// Up to two registers of each name. One in five is a default.
    package mutating func registers(_ names: [String]) -> [UserRecord.Field] {
        var all: [UserRecord.Field] = []
        for name in names {
            for _ in 0..<pick(3) {
                let value = value()
                all.append(
                    .init(
                        name: ArraySlice(name.utf8), value: value.bytes.count > 8 ? .null : value,
                        stamp: pick(5) == 0 ? .least : stamp(), life: stamp()))
            }
        }
        return all
    }

    /// Mostly a record with lives, entries and marks, and else one in the form of version 3.
    package mutating func recordOfAnyForm(_ id: String = "one", in collection: String = "things") -> UserRecord {
        let plain = record(id, in: collection)
        guard pick(4) > 0 else { return plain }
        var marks: [Stamp] = []
        for node in 1...markCount where pick(2) == 0 {
            marks.append(Stamp(time: stamp().time, origin: NodeID(UInt64(node))))
        }
        // A create after a tombstone, which may have been collected, has the greatest node in its `since`.
        let since = [Stamp.least, stamp(), Stamp(time: stamp().time, origin: NodeID(.max))][pick(3)]
        return UserRecord(
            key: plain.key, presence: plain.presence, since: since, fields: plain.fields + registers(names),
            entries: registers(entryNames), marks: marks)
    }
}

extension UserRecord {
    /// The record made anew from its registers, by the rules of a merge.
    package var rebuilt: UserRecord {
        UserRecord(key: key, presence: presence, since: since, fields: fields, entries: entries, marks: marks)
    }
}
