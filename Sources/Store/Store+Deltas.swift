package import ACSReplicatedData
internal import ACSRuntime

extension Store {
    /// See `Rebuilding.rows`. A failed read gives no rows: they then come whole, and their merge reports the fault.
    package func rebuild(_ request: Rebuilding) async -> [EncodedRow?] {
        let shared: SharedIndex = rows.shared
        return (try? await readers.read(.short) { $0.rebuild(request, shared) }) ?? []
    }
}

extension Reader {
    func rebuild(_ request: Rebuilding, _ shared: SharedIndex) -> [EncodedRow?] {
        request.rows(stored: { try? record($0) }, replaced: { query in shared.replaced.update { $0[query] } })
    }
}

extension Transaction {
    func maySendDelta(of row: EncodedRow) -> Bool {
        ReplacedRegisters.concerns(row) && context.configuration.place != nil
    }
}

extension WriterContext {
    /// Call this before the commit, since a reader may see its result at once.
    func note(_ version: EncodedRow, replacedBy result: EncodedRow) {
        if ReplacedRegisters.concerns(version), configuration.place != nil {
            replaced.update { $0.note(version, replacedBy: result) }
        }
    }
}
