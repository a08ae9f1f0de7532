package import ACSAPIValues
package import ACSOperations
package import NIOCore

/// The node that an import writes to.
package protocol ImportDestination: Sendable {
    /// Sends JSON, and returns the object that the node answers with. Throws a `NodeRefusal` for another status.
    func call(_ operation: Operation, text body: ByteBuffer?, headers: [(String, String)]) async throws -> JSONObject

    /// Hands over the ids of a declared collection in their order, a page at a time.
    func eachPageOfIDs(of collection: String, _ take: ([String]) async throws -> Void) async throws
}

/// The node has answered with a problem.
package struct NodeRefusal: Error, CustomStringConvertible {
    /// The status of HTTP.
    package let status: UInt
    /// A sentence for the operator, with the node's reason.
    package let description: String
    /// The first fault of the request, if the problem names any.
    let fault: RequestFault?
    /// The whole problem.
    package let body: JSONObject

    /// A refusal as a client has read it.
    package init(status: UInt, description: String, fault: RequestFault? = nil, body: JSONObject = JSONObject()) {
        self.status = status
        self.description = description
        self.fault = fault
        self.body = body
    }
}
