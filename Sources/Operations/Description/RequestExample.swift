package import ACSAPIValues

/// The request that the document proposes for an operation. It should succeed as it is.
package struct RequestExample: Sendable {
    /// By name. They replace the examples of the parameters' schemas.
    package var parameters: [String: JSONValue] = [:]
    /// `nil`: only the caller can know a body that works.
    package var body: JSONValue?
    /// For the holder of a JWT, whose claims give some of the values; `nil`: `body`.
    package var jwtBody: JSONValue?

    /// The request that follows from the schemas alone.
    package init(of operation: Operation) { body = operation.body?.sample }
}
