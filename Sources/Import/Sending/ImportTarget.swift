internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST
internal import NIOCore

/// Where the rows of one import go.
package struct ImportTarget: Sendable {
    let client: any ImportDestination
    /// `nil`: the todos.
    let collection: String?
    let mode: CollectionFile.Mode
    /// The node catches up once for the requests of one run, and logs them in one line.
    private let run: String = String(UInt64.random(in: 0...UInt64.max), radix: 16)

    /// `collection`: `nil` for the todos.
    package init(_ client: any ImportDestination, collection: String?, mode: CollectionFile.Mode) {
        self.client = client
        self.collection = collection
        self.mode = mode
    }

    var updates: Bool { mode != .skip }

    /// `rest`: further members, each after a comma.
    func body(_ range: Range<Int>, of batch: ImportBatch, updates: Bool = false, rest: String) -> ByteBuffer {
        guard collection != nil else { return batch.body(range, as: "todos", rest: rest) }
        return batch.body(
            range, as: batch.kind == .deletes ? "delete" : "records", rest: #","update":\#(updates)"# + rest)
    }

    func call(_ body: ByteBuffer, isLast: Bool = false) async throws -> JSONObject {
        try await client.call(
            collection.map(Operation.importRecords) ?? .importTodos, text: body,
            headers: [(Operation.Parameter.importRun.name, isLast ? run + " last" : run)]
                + (mode == .replace ? [(Operation.Parameter.importMode.name, "replace")] : []))
    }
}
