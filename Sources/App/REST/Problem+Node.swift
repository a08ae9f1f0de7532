internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Operations
internal import Store

// Problems of this API, besides those that every API has.
extension Problem {
    static let noSuchTodo = Problem(status: .notFound, detail: "todo not found")

    /// Contains the existing todo. So a client that lost the answer to its own request can see that the todo is its
    /// own.
    static func duplicate(of todo: Todo?, at path: String?) -> Self {
        var problem = Problem(status: .conflict, detail: "a todo with this extern_id already exists")
        if let todo { problem.members = JSONObject([("todo", todo.json)]) }
        problem.headers[.location] = path
        return problem
    }

    static let notReady = Problem(
        status: .serviceUnavailable, detail: "the node is not ready; /health/ready says why",
        headers: [.retryAfter: "1"])
    static func notReady(_ readiness: NodeReadiness) -> Self {
        Self(status: .serviceUnavailable, detail: readiness.message, headers: [.retryAfter: "1"])
    }
    static let unavailable = Problem(
        status: .serviceUnavailable, detail: "the node cannot answer at the moment", headers: [.retryAfter: "1"])
    static let storageFull = Problem(status: .insufficientStorage, detail: "the node's disk is full")
    /// Has no `Retry-After`, unlike every other 503: the node cannot tell when its disk recovers, nor whether the disk has
    /// kept the write.
    static let storageFailed = Problem(
        status: .serviceUnavailable, detail: "the node cannot read or write its disk", isFault: true)

    /// The problem that reports an error of the store, or a cancelled task; `nil` for any other error.
    init?(failure: any Error) {
        if failure is CancellationError {
            self = .unavailable
            return
        }
        guard let error = failure as? StoreError else { return nil }
        switch error {
        case .refused, .unlike: self = .preconditionFailed
        case .diskFull: self = .storageFull
        case .overloaded, .closed, .cancelled, .busy, .recordsNotAdmitted: self = .unavailable
        case .cannotOpen, .notADatabase, .inUse, .ioError, .diskHangs, .corrupt, .rowChanged: self = .storageFailed
        case .foreign, .newerVersion, .invalidRow, .tooLarge, .failed, .stampsUsedUp, .nameTaken: self = .unexpected
        }
    }
}

extension Todo {
    /// The same members as in any answer. `ByteBuffer.json` is faster.
    var json: JSONValue {
        [
            "id": .number(String(id)), "extern_id": .string(externID), "todo": .string(text),
            "completed": .boolean(isCompleted), "created_at": .string(Timestamp.format(createdAtMilliseconds)),
        ]
    }
}
