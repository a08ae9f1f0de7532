/// One fault of a request.
package struct RequestFault: Sendable, Equatable {
    /// For people: `expected length >= 1`.
    package var message: String
    /// A place in the request, such as `body.title`, `path.id`, `query.limit` or `header.If-Match`.
    package var location: String
    /// The value at that place; `nil`: there is no value to show.
    package var value: JSONValue?

    package init(message: String, location: String, value: JSONValue? = nil) {
        self.message = message
        self.location = location
        self.value = value
    }
}

/// The faults of one request, at most `maximumCount`.
package struct RequestFaults: Sendable {
    /// Further faults are dropped.
    package static let maximumCount = 100
    /// In the order in which they were found.
    package private(set) var list: [RequestFault]

    private let showsValues: Bool

    /// Starts with `list`. `showsValues`: `false` for a request that may hold a secret, since clients log their errors.
    package init(list: [RequestFault] = [], showsValues: Bool = true) {
        self.list = list
        self.showsValues = showsValues
    }

    /// Adds a fault, unless the list is full. The parameters are those of `RequestFault`.
    package mutating func add(_ message: String, at location: String, _ value: JSONValue?) {
        guard list.count < Self.maximumCount else { return }
        list.append(RequestFault(message: message, location: location, value: showsValues ? value : nil))
    }
}
