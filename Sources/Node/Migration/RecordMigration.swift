internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Transport

/// What a migration does to one value, or why it leaves the value as it is.
package enum MigrationResult: String, CaseIterable, Sendable {
    case converted, filled, extended
    /// The field's type has no such value, or the value would break a rule, as a written null in a required field does.
    case unconvertible
    /// The value would change the record's unique key.
    case key
    /// A write has left the field empty, which beats a default.
    case cleared
    /// A counter without an assigned value has had increments, which have counted from 0.
    case counted
    /// A replica that is away may have changed the counter or the set, and the default would merge with that.
    case deferred
    /// A write has chosen the expiry: see `ExpiryNote`.
    case pinned

    /// Whether the record changes.
    package var isChange: Bool { [.converted, .filled, .extended].contains(self) }
}

/// Brings a stored record in line with a declaration. As the resolver of a write, it judges the record that the writer has.
final class RecordMigration: WriteResolver {
    /// The result for one field.
    struct Step {
        let column: CollectionLayout.Column
        let result: MigrationResult
        var amendment: Amendment?
    }

    private struct Target: Sendable {
        let field: FieldDeclaration
        let storedName: ArraySlice<UInt8>
        /// `nil` for a counter or a set.
        let plainType: FieldType?
        let schema: Schema
        let isInKey: Bool
        /// `nil` also for a default that a record without a value shows anyway.
        let defaultValue: FieldValue?
    }

    /// A stamp may lead the time from which its write has counted the `ttl` by this much.
    private static let leadMilliseconds: Int64 = 6_000

    private let targets: [Target]
    private let timeToLive: TimeToLive?
    private let keepsExpiries: Bool
    private let lacksReplicas: Bool
    private let now: Int64

    /// `lacksReplicas`: the node could not ask all of them. `now`: the node's time, in milliseconds.
    init(
        to declaration: CollectionDeclaration, keepsExpiries: Bool = false, lacksReplicas: Bool = false, at now: Int64
    ) {
        targets = declaration.fields.map { (field: FieldDeclaration) -> Target in
            let value: FieldValue? = field.defaultValue.flatMap(field.value)
            let shows: Bool = field.column.content(of: value ?? .null) != field.column.content(of: .null)
            return Target(
                field: field, storedName: field.column.storedName,
                plainType: field.column.kind == .plain ? field.column.type : nil, schema: field.schema,
                isInKey: declaration.key.contains(field.column),
                defaultValue: shows ? value : nil)
        }
        timeToLive = declaration.timeToLive
        self.keepsExpiries = keepsExpiries
        self.lacksReplicas = lacksReplicas
        self.now = now
    }

    /// Empty for a record that is in line.
    func steps(for record: UserRecord) -> [Step] {
        var steps: [Step] = []
        for index in targets.indices {
            // Most fields of most records have a value of their type.
            let type: FieldType? = record.entries.isEmpty ? record[targets[index].storedName].type : nil
            guard type == nil || type != targets[index].plainType else { continue }
            let step: Step? = conversion(in: record, to: targets[index]) ?? filling(of: record, targets[index])
            guard let step else { continue }
            let isBarred: Bool = targets[index].isInKey && step.result.isChange
            steps.append(isBarred ? Step(column: step.column, result: .key) : step)
        }
        if !keepsExpiries, let step = longerLife(of: record) { steps.append(step) }
        return steps
    }

    func extends(_ record: UserRecord) -> Bool { longerLife(of: record)?.result == .extended }

    func resolve(_ write: inout RecordWrite, over living: EncodedRow?) {
        guard let record = living?.record else { return }
        for case let amendment? in steps(for: record).map(\.amendment) {
            if amendment.name == UserRecord.expiryName, amendment.value == .null {
                // No life is longer, so this may beat the renewals of a node that still has the former `ttl`.
                write.changes.values.append((amendment.name, .null))
            } else {
                write.amendments.append(amendment)
            }
        }
    }

    private func conversion(in record: UserRecord, to target: Target) -> Step? {
        let column: CollectionLayout.Column = target.field.column
        let base: FieldValue = record.fields.shown(column.storedName)?.value ?? .null
        var old: FieldValue = base
        var includesEntries: Bool = false
        let isSet: Bool = !record.entries.isEmpty && record.showsElements(of: column.storedName)
        if !record.entries.isEmpty, case let shown = record[column.storedName], isSet || shown != base {
            // A sale shows a counter as an integer, although its base may still be a text.
            includesEntries = isSet ? column.type != .json : column.type != .integer && column.type != .number
            if includesEntries { old = shown }
        }
        guard column.hides(old) else { return nil }
        if includesEntries, base != .null, isSet ? StringSet(base) == nil : base.isHidden(as: .integer) {
            // Late entries have met a base that was converted before. The record shows them without it.
            guard !isSet, base.isText, let total = Int64(String(decoding: base.bytes, as: UTF8.self)),
                let sum = Int64(exactly: Int128(total) + Int128(old.count))
            else { return Step(column: column, result: .unconvertible) }
            old = FieldValue(.integer(sum))
        }
        guard let json = target.field.converted(old), Self.fits(json, target.schema), let value = column.value(of: json)
        else { return Step(column: column, result: .unconvertible) }
        return Step(
            column: column, result: .converted,
            amendment: Amendment(column.storedName, value, includesEntries: includesEntries))
    }

    private static func fits(_ value: JSONValue, _ schema: Schema) -> Bool {
        var faults = RequestFaults()
        schema.check(value, at: "", &faults)
        return faults.list.isEmpty
    }

    /// Only a field that no write has named gets its default.
    private func filling(of record: UserRecord, _ target: Target) -> Step? {
        guard let value = target.defaultValue else { return nil }
        let column: CollectionLayout.Column = target.field.column
        let base: UserRecord.Field? = record.fields.shown(column.storedName)
        let merges: Bool = column.kind != .plain
        if column.kind == .counter, base == nil, record.hasEntries(of: column.storedName) {
            return Step(column: column, result: .counted)
        }
        guard record[column.storedName] == .null else { return nil }
        guard base == nil else {
            return Step(column: column, result: target.field.isRequired && !merges ? .unconvertible : .cleared)
        }
        guard !merges || !lacksReplicas else { return Step(column: column, result: .deferred) }
        return Step(column: column, result: .filled, amendment: Amendment(column.storedName, value))
    }

    /// The record gets the end that the last write of its expiry would have given it under the declared `ttl`.
    private func longerLife(of record: UserRecord) -> Step? {
        guard let end = record.expiresAtMilliseconds, let written = record.fields.shown(UserRecord.expiryName)?.stamp
        else { return nil }
        var later: FieldValue = .null
        if case .milliseconds(let life)? = timeToLive {
            let time: Int64 = min(min(written.time.milliseconds, now) + life, Row.createdRange.upperBound)
            guard time - end > min(Self.leadMilliseconds, life / 10) else { return nil }
            later = FieldValue(.timestamp(milliseconds: time))
        }
        guard record.expiryNote == nil else { return Step(column: .expiresAt, result: .pinned) }
        return Step(column: .expiresAt, result: .extended, amendment: Amendment(UserRecord.expiryName, later))
    }
}
