internal import ACSAPIValues
internal import ACSCluster
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
package import ACSStore
internal import AutoClusterSyncNode
internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import Logging
package import NIOCore

/// Carries out the operations below `/admin`. The server has checked that an operator asks.
package struct AdminEndpoints: Sendable {
    static let tag = API.Tag("admin", "For operators. These operations need an admin token; without one, loopback.")

    /// Some lines of an export, and the key in the last one.
    private typealias Piece = (lines: ByteBuffer, last: RowKey)
    private static let pieceBytes = DownloadSlot.pieceBytes

    let parts: NodeParts
    var collections: [CollectionDeclaration] = []
    let logger: Logger
    let feed: EventFeed
    private let otherWriters: LockedBox<OtherWriters> = LockedBox(OtherWriters())
    private let backups = DownloadSlot()
    private let exports = DownloadSlot()

    var all: [Endpoint] {
        [
            Endpoint(.backup) { try await backup(for: $0.client) },
            Endpoint(.exportTodos) { _ in
                try await export(doubt: await parts.doubt) { store, last in
                    Self.piece(try await store.todos(afterExternID: last?.text.string, maxBytes: Self.pieceBytes))
                }
            },
            Endpoint(.exportRecords()) { arguments in
                guard let collection = collections.first(where: { $0.name == arguments.text("collection") }) else {
                    throw Problem.noSuchCollection
                }
                try arguments.caller.demand(collection.readers, to: collection)
                let layout: CollectionLayout = collection.layout
                return try await export(doubt: await parts.doubt) { store, last in
                    let rows = try await store.records(in: layout.name, afterID: last?.id, maxBytes: Self.pieceBytes)
                    return rows.last.map { (ByteBuffer(lines: rows, layout), $0.key) }
                }
            },
            Endpoint(.listRescued) { _ in try await export(doubt: nil) { try await rescued(in: $0, after: $1) } },
            Endpoint(.importTodos) { try await create($0.body.objects("todos")) },
        ] + RosterEndpoints(parts: parts).all
    }

    /// The copy has no name while it is sent, so its space is free however the answer ends.
    private func backup(for client: Client) async throws -> Response {
        let lease = try backups.take()
        let snapshot = try await parts.opened.snapshot(doubt: await parts.doubt)
        let (file, byteCount) = try await Blocking.run {
            try snapshot.withBackup(isCancelled: { !client.isThere() || parts.isStopping }) { path in
                (try FileHandle(forReadingFrom: URL(fileURLWithPath: path)), Int(SystemFiles().size(of: path)))
            }
        }
        logger.log(
            .info, "Sending a backup",
            [.clientAddress: client.address()?.ipAddress ?? "unknown", .fingerprint: snapshot.label.fingerprint])
        let body = ResponseBody(contentLength: byteCount) { writer in
            var rest = byteCount
            while rest > 0 {
                let piece = try await Blocking.run { try file.read(upToCount: DownloadSlot.pieceBytes) }
                guard let piece, !piece.isEmpty else { throw Problem.storageFailed }
                rest -= piece.count
                if rest <= 0 { lease.release() }
                try await writer.write(ByteBuffer(bytes: piece))
            }
            try await writer.finish(nil)
        }
        return Self.answer(of: .backup, body, doubt: snapshot.label.doubt)
    }

    /// A failure after the first piece breaks the answer off, which the client notices.
    private func export(doubt: String?, _ read: @escaping @Sendable (Store, _ after: RowKey?) async throws -> Piece?)
        async throws -> Response
    {
        let (lease, store) = (try exports.take(), try parts.opened)
        let first = try await read(store, nil)
        let body = ResponseBody { writer in
            var next = first
            while let piece = next {
                try await writer.write(piece.lines)
                next = try await read(store, piece.last)
            }
            lease.release()
            try await writer.finish(nil)
        }
        return Self.answer(of: .exportTodos, body, doubt: doubt)
    }

    /// The todos come before the records.
    private func rescued(in store: Store, after last: RowKey?) async throws -> Piece? {
        if last?.kind != .record,
            let todos = Self.piece(try await store.rescued(afterExternID: last?.text.string, maxBytes: Self.pieceBytes))
        {
            return todos
        }
        let rows = try await store.rescuedRecords(after: last?.kind == .record ? last : nil, maxBytes: Self.pieceBytes)
        return rows.last.map { (ByteBuffer(rescued: rows, collections.map(\.layout)), $0.key) }
    }

    private static func piece(_ todos: [Todo]) -> Piece? {
        todos.last.map { (lines(todos), RowKey(.todo, ByteString($0.externID))) }
    }

    private func create(_ objects: [JSONObject]) async throws -> Response {
        let todos = try objects.map { object in
            var place: Int = 0
            guard case .string(let externID) = object.value(of: "extern_id", near: &place),
                case .string(let text) = object.value(of: "todo", near: &place)
            else { throw Problem.unexpected }
            return ImportedTodo(
                externID: externID, text: text, isCompleted: object.value(of: "completed", near: &place) == true,
                createdAtMilliseconds: object.string("created_at").flatMap(Timestamp.parse))
        }
        let store: Store = try parts.writable
        let count = try await store.create(todos)
        let size: Int = await nextImportBytes(afterCreating: count, in: store)
        return .json(
            .ok, ["created": .integer(count), "skipped": .integer(todos.count - count), "max_bytes": .integer(size)])
    }

    /// Large commits write far fewer pages. But other writes wait for them, and they overrun peers and readers of events.
    private func nextImportBytes(afterCreating count: Int, in store: Store) async -> Int {
        let changes: Int = store.changedRowCount
        guard !otherWriters.update({ $0.areActive(afterCreating: count, changedRowCount: changes, at: .now) }),
            await feed.stream.figures.readers == 0,
            await parts.node.driver?.look({ core, _ in core.replication.peers.isEmpty }) != false
        else { return ACSOperations.Operation.sharedImportBytes }
        return ACSOperations.Operation.maximumImportBytes
    }

    /// The lines of an export.
    package static func lines(_ todos: [Todo]) -> ByteBuffer {
        var lines = ByteBuffer()
        for todo in todos {
            lines.writeJSON([
                "extern_id": .string(todo.externID), "todo": .string(todo.text),
                "completed": .boolean(todo.isCompleted),
                "created_at": .string(Timestamp.format(todo.createdAtMilliseconds)),
            ])
            lines.writeStaticString("\n")
        }
        return lines
    }

    private static func answer(of operation: ACSOperations.Operation, _ body: ResponseBody, doubt: String?) -> Response
    {
        var headers: HTTPFields = [.cacheControl: "no-store"]
        headers[.contentType] = operation.answer.mediaType
        headers[.mayLackWrites] = doubt
        return Response(status: operation.answer.status, headers: headers, body: body)
    }
}
