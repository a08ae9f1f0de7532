package import ACSAPIValues
package import HTTPTypes
internal import HummingbirdCore

/// The values of a request, checked against the description of its operation.
package struct Arguments: Sendable {
    /// The value of a parameter, converted by its schema.
    package enum Value: Sendable, Equatable {
        case integer(Int64)
        case boolean(Bool)
        case text(String)
    }

    /// The parameters that the request has, in the order of the operation's.
    package internal(set) var parameters: [(name: String, value: Value?)] = []
    /// All parameters of the query in their order, decoded. Only with `Operation.QueryRule.free`.
    package internal(set) var query: [(name: String, value: String)] = []
    /// The JSON body; empty if the operation reads none.
    package internal(set) var body = JSONObject()
    /// Empty unless the operation has `judgesBodyFaults`.
    package internal(set) var bodyFaults: [RequestFault] = []
    /// The sender of the request.
    package internal(set) var client = Client()
    /// For an operation with `access`, which may check parts of its data by it.
    package internal(set) var caller = Caller()
    /// All headers, also those that the description lacks.
    package internal(set) var headers = HTTPFields()
    /// For a stream of events: whether the server would still accept the request. Its token may have been withdrawn.
    var isStillAllowed: @Sendable () -> Bool = { true }
    /// For a stream of events that has taken its place before it waits.
    package var seat: EventSeat?

    /// `nil` for a missing parameter.
    package subscript(name: String) -> Value? {
        parameters.indices.first { parameters[$0].name.isSame(as: name) }.flatMap { parameters[$0].value }
    }

    /// `nil` for a missing parameter, and for one of another type.
    package func text(_ name: String) -> String? {
        guard case .text(let text) = self[name] else { return nil }
        return text
    }

    /// `nil` for a missing parameter, and for one of another type.
    package func integer(_ name: String) -> Int64? {
        guard case .integer(let integer) = self[name] else { return nil }
        return integer
    }

    /// `nil` for a missing parameter, and for one of another type.
    package func boolean(_ name: String) -> Bool? {
        guard case .boolean(let boolean) = self[name] else { return nil }
        return boolean
    }
}
