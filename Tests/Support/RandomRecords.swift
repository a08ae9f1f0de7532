package import ACSReplication
package import Transport

/// Records with few names, values and stamps, so that they often meet in a merge.
package struct RandomRecords {
    package var generator: SeededGenerator
    package var names = ["a", "b", "c", "Long_name_of_a_field_1"]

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
}
