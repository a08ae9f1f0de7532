internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Foundation
internal import HTTPTypes
internal import HummingbirdCore
internal import Logging
internal import NIOCore

/// Sends backups and exports. The server has checked that an operator asks.
struct AdminEndpoints: Sendable {
    static let tag = API.Tag("admin", "For operators. These operations need an admin token.")

    let parts: NodeParts
    private let backups = DownloadSlot()
    private let exports = DownloadSlot()

    var all: [Endpoint] {
        [
            Endpoint(.backup) { try await backup(for: $0.client) },
            Endpoint(.exportTodos) { try await export(.todos, $0) },
            Endpoint(.exportRecords()) { try await export(.collection($0.declaredCollection(of: parts.node)), $0) },
            Endpoint(.exportAlikeRecords()) { try await exportAlike($0) },
            Endpoint(.listRescued) { try await export(.rescued, $0) },
        ]
    }

    private func backup(for client: Client) async throws -> Response {
        let lease = try backups.take()
        let (file, byteCount, label) = try await parts.node.withBackup(isCancelled: {
            !client.isThere() || parts.isStopping
        }) {
            ($0, Int(SystemFiles().size(of: $0.path)), $1)
        }
        parts.node.logger.log(
            .info, "Sending a backup",
            [.clientAddress: client.address()?.ipAddress ?? "unknown", .fingerprint: label.fingerprint])
        let body = ResponseBody(contentLength: byteCount) { writer in
            var rest = byteCount
            while rest > 0 {
                let piece = try await Blocking.run { [rest] in
                    try file.read(DownloadSlot.pieceBytes, at: byteCount - rest)
                }
                guard !piece.isEmpty else { throw Problem.storageFailed }
                rest -= piece.count
                if rest <= 0 { lease.release() }
                try await writer.write(ByteBuffer(bytes: piece))
            }
            try await writer.finish(nil)
        }
        return Self.answer(of: .backup, body, doubt: label.doubt)
    }

    /// A failure after the first piece breaks the answer off, which the client notices.
    private func export(_ source: ItemSource, _ arguments: Arguments) async throws -> Response {
        let (node, client): (Node, Client) = (parts.node, arguments.client)
        let lease: DownloadSlot.Lease = try await exports.takeInTurn { client.isThere() && !parts.isStopping }
        // A reload may have removed the collection meanwhile.
        if case .collection = source { _ = try arguments.declaredCollection(of: node) }
        var doubt: String? = source == .rescued ? nil : await node.doubt
        if case .collection(let name) = source, try await !node.takeWaitingEdits(of: name) {
            doubt = (doubt.map { $0 + ", and " } ?? "") + "the node could not take over some writes by SQL yet"
        }
        let layouts: [CollectionLayout] = node.declarations.collections.map(\.layout)
        let choice: HiddenValues.Choice? = arguments.text(ACSOperations.Operation.Parameter.hidden.name).flatMap(
            HiddenValues.Choice.init)
        let unchosen: HiddenValues? =
            choice == nil ? layouts.first { source == .collection($0.name) }.map(HiddenValues.init) : nil
        if var hidden = unchosen {
            var items: [Item] = []
            repeat {
                guard client.isThere(), !parts.isStopping else { throw Problem.notReady }
                items = try await node.items(of: source, after: items.last?.key, maxBytes: DownloadSlot.pieceBytes)
                hidden.add(items)
            } while !items.isEmpty
            try hidden.check()
        }
        let first: [Item] = try await node.items(of: source, after: nil, maxBytes: DownloadSlot.pieceBytes)
        let body = ResponseBody { writer in
            var items: [Item] = first
            while let last = items.last?.key {
                // A peer with another declaration may have written such a value since.
                var hidden: HiddenValues? = unchosen
                hidden?.add(items)
                try hidden?.check()
                try await writer.write(
                    ByteBuffer(lines: items, layouts, areRescued: source == .rescued, omitsHidden: choice == .omit))
                items = try await node.items(of: source, after: last, maxBytes: DownloadSlot.pieceBytes)
            }
            lease.release()
            try await writer.finish(nil)
        }
        return Self.answer(of: .exportTodos, body, doubt: doubt)
    }

    private func exportAlike(_ arguments: Arguments) async throws -> Response {
        let (node, client): (Node, Client) = (parts.node, arguments.client)
        let lease: DownloadSlot.Lease = try await exports.takeInTurn { client.isThere() && !parts.isStopping }
        let name: String = try arguments.declaredCollection(of: node)
        _ = try await node.takeWaitingEdits(of: name)
        let layouts: [CollectionLayout] = node.declarations.collections.map(\.layout)
        let ids = AlikeIDs(arguments.body.strings("like"))
        let body = ResponseBody { writer in
            var next: RowKey?
            repeat {
                let page: (items: [Item], next: RowKey?) = try await node.records(
                    of: name, after: next, maxBytes: DownloadSlot.pieceBytes
                ) { ids.contains($0) }
                if !page.items.isEmpty {
                    try await writer.write(ByteBuffer(lines: page.items, layouts, omitsHidden: true))
                }
                next = page.next
            } while next != nil
            lease.release()
            try await writer.finish(nil)
        }
        return Self.answer(of: .exportTodos, body, doubt: nil)
    }

    private static func answer(of operation: ACSOperations.Operation, _ body: ResponseBody, doubt: String?) -> Response
    {
        var headers: HTTPFields = [.cacheControl: "no-store"]
        headers[.contentType] = operation.answer.mediaType
        headers[.mayLackWrites] = doubt
        return Response(status: operation.answer.status, headers: headers, body: body)
    }
}
