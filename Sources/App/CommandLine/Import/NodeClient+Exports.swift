internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSStore
internal import NIOCore

extension NodeClient {
    private static let patienceForTurn: Duration = .seconds(600)

    /// Like `download`, but asks again while the node is busy with other exports.
    @discardableResult
    func export(_ operation: Operation, text body: ByteBuffer? = nil, _ take: (ByteBuffer) throws -> Void) async throws
        -> String?
    {
        let deadline: ContinuousClock.Instant = .now + Self.patienceForTurn
        var isFirst: Bool = true
        while true {
            do {
                return try await download(operation, text: body) { piece, _ in try take(piece) }
            } catch let refusal as NodeRefusal where refusal.status == 409 && ContinuousClock.now < deadline {
                guard refusal.body[HiddenValues.member] == nil else { throw refusal }
                if isFirst { TerminalProgress.warn("Waiting for another export of the node to end.") }
                isFirst = false
                try await Task.sleep(for: .seconds(1))
            }
        }
    }

    /// The records that the rows of a table may stand for. `nil`: there is nothing to compare.
    func storedRecords(for source: RecordSource, _ declaration: CollectionDeclaration, mode: CollectionFile.Mode)
        async throws -> StoredRecords?
    {
        guard source.table == nil, !source.reading.makesNewIDs else { return nil }
        var file: CollectionFile = try CollectionFile(source, into: declaration, mode: mode, isLast: false)
        guard file.needsStoredRecords else { return nil }
        do {
            if try await page(.recordIDs(of: declaration.name), query: "").items.isEmpty { return nil }
        } catch let refusal as NodeRefusal where refusal.status == 404 {
            return nil
        }
        // The table is read first: it may come through a pipe from an export, which has the node's turn until its end.
        guard var stored = try StoredRecords(forRowsOf: &file) else { return nil }
        if let body = stored.request {
            do {
                try await export(.exportAlikeRecords(of: declaration.name), text: body) { try stored.add($0) }
                return stored
            } catch let refusal as NodeRefusal where refusal.status == 413 {
                // A proxy may have a lower limit than the node.
            }
        }
        try await export(.exportRecords(of: declaration.name, hidden: .omit)) { try stored.add($0) }
        return stored
    }
}
