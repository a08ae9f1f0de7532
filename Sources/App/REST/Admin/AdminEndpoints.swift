internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import Logging
internal import NIOCore
internal import Operations
internal import Runtime
internal import Store

/// Carries out the operations below `/admin`. The server has checked that an operator asks.
struct AdminEndpoints: Sendable {
    static let tag = API.Tag("admin", "For operators. These operations need an admin token; without one, loopback.")

    let parts: NodeParts
    let logger: Logger
    private let backups = DownloadSlot()
    private let exports = DownloadSlot()

    var all: [Endpoint] {
        [
            Endpoint(.backup) { try await backup(for: $0.client) },
            Endpoint(.exportTodos) { _ in
                try await export(doubt: await parts.doubt) {
                    try await $0.todos(afterExternID: $1, maxBytes: DownloadSlot.pieceBytes)
                }
            },
            Endpoint(.listRescued) { _ in
                try await export(doubt: nil) {
                    try await $0.rescued(afterExternID: $1, maxBytes: DownloadSlot.pieceBytes)
                }
            },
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
    private func export(doubt: String?, _ piece: @escaping @Sendable (Store, _ after: String?) async throws -> [Todo])
        async throws
        -> Response
    {
        let (lease, store) = (try exports.take(), try parts.opened)
        let first = try await piece(store, nil)
        let body = ResponseBody { writer in
            var todos = first
            while let last = todos.last {
                try await writer.write(Self.lines(todos))
                todos = try await piece(store, last.externID)
            }
            lease.release()
            try await writer.finish(nil)
        }
        return Self.answer(of: .exportTodos, body, doubt: doubt)
    }

    private func create(_ objects: [JSONObject]) async throws -> Response {
        let todos = try objects.map { object in
            guard let externID = object.string("extern_id"), let text = object.string("todo") else {
                throw Problem.unexpected
            }
            return ImportedTodo(
                externID: externID, text: text, isCompleted: object.boolean("completed") ?? false,
                createdAtMilliseconds: object.string("created_at").flatMap(Timestamp.parse))
        }
        let count = try await parts.writable.create(todos)
        return .json(.ok, ["created": .integer(count), "skipped": .integer(todos.count - count)])
    }

    /// The lines of an export.
    static func lines(_ todos: [Todo]) -> ByteBuffer {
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

    private static func answer(of operation: Operations.Operation, _ body: ResponseBody, doubt: String?) -> Response {
        var headers: HTTPFields = [.cacheControl: "no-store"]
        headers[.contentType] = operation.answer.mediaType
        headers[.mayLackWrites] = doubt
        return Response(status: operation.answer.status, headers: headers, body: body)
    }
}
