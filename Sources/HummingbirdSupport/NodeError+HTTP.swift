internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST
public import AutoClusterSyncNode
public import HTTPTypes
public import Hummingbird
internal import Logging

/// A handler may let an error of the node pass. The client gets the problem details that the REST API would give.
extension NodeError: HTTPResponseError {
    /// Such as 422 for an invalid record, or 503 for a node that is not ready.
    public var status: HTTPResponse.Status { Problem(self).status }

    /// The cause of a failure of the server goes to the log, and not to the client.
    public func response(from request: Request, context: some RequestContext) -> Response {
        var problem: Problem = Problem(self)
        // These values are the server's, and need not have come from the client.
        for index in problem.faults.indices { problem.faults[index].value = nil }
        if problem.isFault { context.logger.error("A call to the node has failed", metadata: ["reason": "\(self)"]) }
        return problem.response()
    }
}
