package import ACSAPIValues
internal import ACSOperations
internal import ACSRuntime
internal import ACSStore
package import AutoClusterSyncNode
internal import HTTPTypes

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
    static func standstill(_ part: Standstill) -> Self {
        Self(status: .serviceUnavailable, detail: part.message, headers: [.retryAfter: "1"])
    }
    static func cannotStore(_ fault: DiskFault) -> Self {
        Self(
            status: .serviceUnavailable, detail: "the node takes no writes: \(fault.description)",
            headers: [.retryAfter: "1"])
    }
    static let unavailable = Problem(
        status: .serviceUnavailable, detail: "the node cannot answer at the moment", headers: [.retryAfter: "1"])
    static let storageFull = Problem(status: .insufficientStorage, detail: "the node's disk is full")
    /// Has no `Retry-After`, unlike every other 503: the node cannot tell when its disk recovers, nor whether the disk has
    /// kept the write.
    static let storageFailed = Problem(
        status: .serviceUnavailable, detail: "the node cannot read or write its disk", isFault: true)

    /// The problem that reports an error of a call to the node.
    package init(_ error: NodeError) {
        let detail: String = error.description
        if let problem = error.storeError.flatMap({ Problem(failure: $0) }) {
            self = problem
        } else if !error.requestFaults.isEmpty {
            self = .invalid(RequestFaults(list: error.requestFaults))
        } else if let losses = JSONValue.losses(error.losses) {
            self = Problem(status: .conflict, detail: detail, members: JSONObject([("losses", losses)]))
        } else {
            self =
                switch error.code {
                case .notFound: Problem(status: .notFound, detail: detail)
                case .invalid: Problem(status: .unprocessableContent, detail: detail)
                case .alreadyExists, .refused, .full: Problem(status: .conflict, detail: detail)
                case .versionMismatch: Problem(status: .preconditionFailed, detail: detail)
                case .versionRequired: Problem(status: .preconditionRequired, detail: detail)
                case .tooLarge: Problem(status: .contentTooLarge, detail: detail)
                case .unusableToken, .beyondHistory: Problem(status: .gone, detail: detail)
                case .slowQuery, .tooFewReplicas: Problem(status: .serviceUnavailable, detail: detail)
                case .behindToken, .unavailable:
                    Problem(status: .serviceUnavailable, detail: detail, headers: [.retryAfter: "1"])
                case .notReady, .cancelled: .unavailable
                default: .unexpected
                }
        }
    }

    /// The problem that reports an error of the node or its store, or a cancelled task; `nil` for any other error.
    init?(failure: any Error) {
        if let error = failure as? NodeError {
            self.init(error)
            return
        }
        if failure is CancellationError || failure is AsyncSemaphore.Crowded {
            self = .unavailable
            return
        }
        guard let error = failure as? StoreError else { return nil }
        switch error {
        case .beyondHistory: self = Problem(status: .gone, detail: error.description)
        case .tableChanges:
            self = Problem(status: .serviceUnavailable, detail: error.description, headers: [.retryAfter: "1"])
        case .diskFull: self = .storageFull
        case .overloaded, .closed, .cancelled, .busy: self = .unavailable
        case .cannotOpen, .notADatabase, .inUse, .ioError, .diskHangs, .corrupt, .rowChanged: self = .storageFailed
        case .foreign, .newerVersion, .invalidRow, .tooLarge, .failed, .stampsUsedUp, .nameTaken: self = .unexpected
        }
    }
}

extension Todo {
    /// The same members as in any answer. `RecordForm` is faster.
    package var json: JSONValue {
        [
            "id": .number(String(id)), "extern_id": .string(externID), "todo": .string(text),
            "completed": .boolean(isCompleted), "created_at": .string(Timestamp.format(createdAtMilliseconds)),
        ]
    }
}
