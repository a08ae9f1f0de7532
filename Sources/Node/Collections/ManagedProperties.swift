internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// The properties of one body that the node usually sets: `created_at`, `expires_at` and the automatic fields. A client
/// sends them back with a record that it has read. Each one is obeyed, or repeats the record, or is refused.
final class ManagedProperties: Sendable {
    /// By so much the time of the node that a client has read from may differ.
    private static let toleranceMilliseconds: Int64 = 60_000

    private let createdAt: Int64?
    /// Null stands for no end.
    private let end: FieldValue.Content?
    private let automatic: [(column: CollectionLayout.Column, content: FieldValue.Content)]
    /// The request has a time to live of its own.
    private let hasTimeToLive: Bool
    private let nowMilliseconds: Int64

    /// `nil`: the body has none. Only a patch says something by a null in an automatic field.
    init?(
        in body: JSONObject, createdAt: Int64?, automatic columns: [CollectionLayout.Column], hasExpiry: Bool,
        isPatch: Bool, hasTimeToLive: Bool, clock: HeldClock
    ) {
        end = hasExpiry ? body["expires_at"].flatMap(FieldType.timestamp.content) : nil
        automatic = columns.compactMap { column in
            guard let content = body[column.name].flatMap(column.type.content) else { return nil }
            return content != .null || isPatch ? (column, content) : nil
        }
        guard createdAt != nil || end != nil || !automatic.isEmpty else { return nil }
        self.createdAt = createdAt
        self.hasTimeToLive = hasTimeToLive
        nowMilliseconds = clock.milliseconds
    }

    /// Whether the body is a record as a read gave it, perhaps with edits.
    var isOfRead: Bool { createdAt != nil }

    /// Gives the write the end that the body asks for, or throws `invalid`. `record` is `nil` if there is none. Unless it
    /// `isReadable`, no value counts as equal, so that a caller cannot find it by trying.
    func apply(to write: inout RecordWrite, over record: UserRecord?, isReadable: Bool, by plan: WritePlan)
        throws(NodeError)
    {
        let known: UserRecord? = isReadable ? record : nil
        var faults: [RequestFault] = []
        func refuse(_ name: String, _ content: FieldValue.Content, _ message: String) {
            faults.append(RequestFault(message: message, location: "body.\(name)", value: content.json))
        }
        let created: Int64? = record == nil ? write.createdAtMilliseconds : known?.createdAtMilliseconds
        if let createdAt, createdAt != created {
            let cause: String = record == nil ? "the caller may not choose it" : "it cannot be changed"
            let expected: String = known == nil ? "no value" : "the stored value or none"
            refuse("created_at", .timestamp(milliseconds: createdAt), "expected \(expected), since \(cause)")
        }
        for (column, content) in automatic where !admits(content, in: column, of: known, since: created, by: plan) {
            refuse(column.name, content, "leave this field out or repeat the stored value, since each write sets it")
        }
        if let end, let cause = setEnd(end, of: &write, over: record, isReadable: isReadable, by: plan) {
            let option: String = plan.call == nil ? "?ttl" : "`expires:`"
            refuse("expires_at", end, "\(cause); leave this field out, and choose the record's life by \(option)")
        }
        guard faults.isEmpty else { throw NodeError(faults: faults) }
    }

    /// Whether the value of an automatic field is the stored one, or the one that the write sets. A time also passes if
    /// another version of the record may have had it: otherwise any write between a read and its put would fail that put.
    private func admits(
        _ content: FieldValue.Content, in column: CollectionLayout.Column, of known: UserRecord?, since created: Int64?,
        by plan: WritePlan
    ) -> Bool {
        let value: FieldValue = FieldValue(content)
        if let known, value == FieldValue(known.content(of: column)) { return true }
        guard case .timestamp(let time) = content else {
            return plan.signature.contains { $0.name == column.storedName && $0.value == value }
        }
        return time >= min(created ?? .max, nowMilliseconds) - Self.toleranceMilliseconds
            && time <= nowMilliseconds + Self.toleranceMilliseconds
    }

    /// Returns why the write cannot have this end.
    private func setEnd(
        _ end: FieldValue.Content, of write: inout RecordWrite, over record: UserRecord?, isReadable: Bool,
        by plan: WritePlan
    ) -> String? {
        let declared: Int64 = plan.rules.declaration.timeToLive?.length ?? .max
        var time: Int64?
        if case .timestamp(let milliseconds) = end { time = milliseconds }
        if let record, isReadable, time == record.expiresAtMilliseconds {
            guard !hasTimeToLive, write.renewal != .never else { return nil }
            // An end that the declaration gave moves on with each write.
            write.renewal = record.expiryNote != nil || declared == .max ? .never : .unlessEarlier
            return nil
        }
        if record == nil, time == nil, write.timeToLive == .never { return nil }
        guard plan.mayChooseEnd else { return "the caller may not set an end by this property" }
        guard !hasTimeToLive, record == nil || write.renewal != .never else {
            return "the write also has a time to live"
        }
        guard let time else { return "expected a time" }
        guard time > nowMilliseconds else { return "expected a time in the future" }
        // A read from before a renewal has an earlier end too. Obeyed, it would end a record that is in use.
        if let record, time < record.expiresAtMilliseconds ?? .max { return "expected the stored end or a later one" }
        // A record as another node shows it has an end that the declaration gave there.
        let isDeclared: Bool =
            createdAt != nil && record?.expiryNote == nil && declared != .max
            && time - nowMilliseconds - Self.toleranceMilliseconds <= declared
        write.timeToLive = nil
        write.changes.values.append((UserRecord.expiryName, FieldValue(end)))
        write.expiryNote = isDeclared ? nil : plan.rules.noteOfChosenEnd
        return nil
    }
}
