internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import NIOCore
internal import Transport

/// Where the tags and cursors of todos hold.
enum TodoScope: Equatable, Sendable {
    /// They are made of this node's ids of todos. The value is the id of the node.
    case node(UInt64)
    /// They are made of `extern_id`, for a node behind a balancer.
    case cluster

    /// A cursor of 32 digits names no node, so that `bench compare` can send the same one to any.
    static let cursorPattern: Schema.Pattern = Schema.Pattern(
        expression: "^[0-9a-f]{16}(([0-9a-f]{16}){1,2}|-([0-9a-f]{2})+)$"
    ) { text in
        let parts = text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false).map(bytes)
        let counts = parts.compactMap { $0?.count }
        return counts.count == parts.count
            && (counts == [16] || counts == [24] || (counts.count == 2 && counts[0] == 8 && counts[1] > 0))
    }

    /// A digest of all that an answer shows, and not of the stamps: another program changes the columns without them. In a
    /// cluster the id is 0. The length of `extern_id` tells where the text begins.
    ///
    ///     id  8    created at  8    length of extern_id  4    completed  1    extern_id    todo        (little-endian)
    func tag(of todo: Todo) -> EntityTag {
        var bytes: ByteBuffer = ByteBuffer()
        bytes.reserveCapacity(21 + todo.externID.utf8.count + todo.text.utf8.count)
        bytes.writeInteger(self == .cluster ? 0 : todo.id, endianness: .little)
        bytes.writeInteger(todo.createdAtMilliseconds, endianness: .little)
        bytes.writeInteger(UInt32(todo.externID.utf8.count), endianness: .little)
        bytes.writeInteger(UInt8(todo.isCompleted ? 1 : 0))
        bytes.writeString(todo.externID)
        bytes.writeString(todo.text)
        return EntityTag(digest: bytes.withUnsafeReadableBytes { SipHash(key0: 0, key1: 0).hash($0) })
    }

    func text(of cursor: TodoCursor) -> String {
        let time = UInt64(bitPattern: cursor.createdAtMilliseconds).hexText
        guard case .node(let node) = self else { return time + "-" + cursor.externID.hexText }
        return time + UInt64(bitPattern: cursor.id).hexText + node.hexText
    }

    /// The text must fit `cursorPattern`. Throws a 422 for a cursor that holds elsewhere.
    func cursor(_ text: String) throws(Problem) -> TodoCursor {
        func number(_ index: Int) -> UInt64 { UInt64(text.dropFirst(16 * index).prefix(16), radix: 16) ?? 0 }
        let time = Int64(bitPattern: number(0))
        switch (self, text.contains("-")) {
        case (.cluster, true):
            let key = String(decoding: Self.bytes(text.dropFirst(17).utf8) ?? [], as: UTF8.self)
            return TodoCursor(createdAtMilliseconds: time, id: 0, externID: key)
        case (.node(let node), false) where text.utf8.count == 32 || number(2) == node:
            return TodoCursor(createdAtMilliseconds: time, id: Int64(bitPattern: number(1)))
        default:
            let message =
                "the cursor is another node's; ask that node, or set node.http.balanced on all nodes and begin again"
            throw .invalid(RequestFaults(list: [.init(message: message, location: "query.cursor")]))
        }
    }

    /// `nil` unless the text has pairs of hexadecimal digits in lower case.
    private static func bytes(_ text: Substring.UTF8View) -> [UInt8]? {
        let alphabet = Array("0123456789abcdef".utf8)
        let values = text.compactMap { alphabet.firstIndex(of: $0) }
        guard values.count == text.count, values.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: values.count, by: 2).map { UInt8(values[$0] << 4 | values[$0 + 1]) }
    }
}
