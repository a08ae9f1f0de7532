internal import ACSReplicatedData
internal import Transport

/// One `changes` message, as the hub of separate sites passes it on. No row of a stream leaves the hub in another way.
struct SiteChanges {
    /// One row, in both forms of the message.
    private struct Part {
        let site: SiteID?
        let whole: ArraySlice<UInt8>
        let short: ArraySlice<UInt8>
    }

    private let forms: ChangesForms
    private var parts: [Part] = []
    private var sites: Set<SiteID?> = []
    /// For the sites that have no row in the message.
    private var shared: ChangesForms?

    /// This node has made or decoded the message.
    init(_ forms: ChangesForms) {
        self.forms = forms
        do {
            var whole = ByteReader(forms.whole.dropFirst(ReplicationMessage.changesHeaderBytes))
            var short = ByteReader((forms.deltas ?? []).dropFirst(ReplicationMessage.changesHeaderBytes))
            while !whole.isAtEnd {
                let row: EncodedRow = try RowCodec.decode(from: &whole)
                parts.append(Part(site: row.key.site, whole: row.bytes, short: try Self.nextItem(in: &short)))
            }
        } catch { preconditionFailure("a message of the hub is invalid: \(error)") }
        sites = Set(parts.map(\.site))
        shared = keeping { $0 == nil }
    }

    /// The message for the nodes with this view; `nil`: it has nothing for them.
    subscript(view: SiteID?) -> ChangesForms? {
        guard let view else { return forms }
        return sites.contains(view) ? keeping { $0 == nil || $0 == view } : shared
    }

    private func keeping(_ isKept: (SiteID?) -> Bool) -> ChangesForms? {
        guard !sites.allSatisfy(isKept) else { return forms }
        let kept: [Part] = parts.filter { isKept($0.site) }
        guard !kept.isEmpty else { return nil }
        func message(like original: [UInt8], _ form: (Part) -> ArraySlice<UInt8>) -> [UInt8] {
            Array(original.prefix(ReplicationMessage.changesHeaderBytes)) + kept.flatMap(form)
        }
        let hasDelta: Bool = kept.contains { $0.short.first == RecordDelta.kind }
        return ChangesForms(
            whole: message(like: forms.whole, \.whole),
            deltas: hasDelta ? forms.deltas.map { message(like: $0, \.short) } : nil)
    }

    /// The bytes of the next row or delta of a `DeltaMessage`.
    private static func nextItem(in reader: inout ByteReader) throws -> ArraySlice<UInt8> {
        let rest: ArraySlice<UInt8> = reader.rest
        if rest.first == RecordDelta.kind {
            _ = try RecordDelta(from: &reader)
        } else if !rest.isEmpty {
            _ = try RowCodec.decode(from: &reader)
        }
        return rest.dropLast(reader.remaining)
    }
}
