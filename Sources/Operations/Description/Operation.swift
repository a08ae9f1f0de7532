package import ACSAPIValues
package import HTTPTypes

/// The description of one operation of an API. It routes a request, checks it, and documents it.
package struct Operation: Sendable {
    /// A successful answer.
    package struct Answer: Sendable {
        /// The status of a successful answer.
        package var status: HTTPResponse.Status
        /// One sentence for the document.
        package var note: String
        /// The schema of a JSON body; `nil`: no body, or a body of another type.
        package var schema: Schema?
        /// The type of a body that is not JSON, such as `application/pdf`.
        package var mediaType: String?
        /// A type that a client may ask for in place of JSON.
        package var otherMediaType: String?
        /// Headers that the document mentions.
        package var headers: [Header]
        /// The events of a stream, each with the schema of its data; empty for any other answer.
        package internal(set) var events: [(name: String, data: Schema)] = []

        package init(
            status: HTTPResponse.Status, note: String, schema: Schema? = nil, mediaType: String? = nil,
            headers: [Header] = []
        ) {
            self.status = status
            self.note = note
            self.schema = schema
            self.mediaType = mediaType
            self.headers = headers
        }
    }

    /// A header of an answer.
    package struct Header: Sendable {
        /// The name in the answer.
        package var name: HTTPField.Name
        /// One sentence for the document.
        package var note: String

        package init(name: HTTPField.Name, note: String) {
            self.name = name
            self.note = note
        }
    }

    /// What becomes of parameters in the query that the description lacks.
    package enum QueryRule: Sendable {
        case ignored
        /// They are faults. In this case and the next a plus sign is a blank, as forms write it.
        case closed
        /// The endpoint judges them: see `Arguments.query`.
        case free
    }

    /// Unique in the API: `get-book`.
    package var id: String
    /// `GET` also answers `HEAD`.
    package var method: HTTPRequest.Method
    /// `{name}` stands for a parameter that fills one segment: `/books/{isbn}`.
    package var path: String
    /// One of the API's tags; `nil`: the document does not show the operation.
    package var tag: String?
    /// The title in the document: a few words.
    package var summary: String
    /// Further sentences for the document.
    package var note: String
    /// The parameters of the path come first, in the order of the path.
    package var parameters: [Parameter]
    /// Only for an operation with parameters in the query.
    package var unsupportedParameters: [UnsupportedParameter]
    /// The request's JSON body, an object; `nil`: the operation reads no body.
    package var body: Schema?
    /// The answer to a successful request.
    package var answer: Answer
    /// The problems of this operation alone. `API.problems` adds those that follow from the description.
    package var errors: [Problem]
    /// Whether the operation answers even while `API.refusal` refuses others. Such an operation shows no records.
    package var isAlwaysServed: Bool
    /// Whether the operation reports the state of the service. Such an operation answers even when the server has no
    /// room for others.
    package var reportsHealth: Bool
    /// Whether the operation needs no token. The host name is not checked either.
    package var isOpen: Bool
    /// Whether the operation is for operators alone: see `API.adminTokens`.
    package var isAdmin: Bool
    /// Whether an admin token opens the operation too, with every right.
    package var admitsAdmin: Bool = false
    /// For a public operation: whether a long answer depends on the token, and so ends when that is withdrawn.
    package var showsMoreToTokens: Bool = false
    package var queryRule = QueryRule.ignored
    /// For `QueryRule.free`: parameters that only the document needs. They are made when it is.
    package var freeParameters: @Sendable () -> [Parameter] = { [] }
    /// A limit for the body above that of the server; `nil`: the server's limit counts.
    package var maximumBodyBytes: Int?
    /// The most levels of JSON in the body.
    package var maximumDepth: Int = JSONParser.maximumDepth
    /// Whether the endpoint decides on the faults of a request whose only faults are in its body: `Arguments.bodyFaults`.
    package var judgesBodyFaults: Bool = false
    /// Further successful answers, such as that of a `PUT` that has created something.
    package var otherAnswers: [Answer] = []
    /// Who may use the operation; `nil`: the server's tokens decide.
    package var access: Access?

    package init(
        id: String, method: HTTPRequest.Method, path: String, tag: String? = nil, summary: String, note: String = "",
        parameters: [Parameter] = [], unsupportedParameters: [UnsupportedParameter] = [], body: Schema? = nil,
        answer: Answer, errors: [Problem] = [],
        isAlwaysServed: Bool = false, reportsHealth: Bool = false, isOpen: Bool = false, isAdmin: Bool = false
    ) {
        self.id = id
        self.method = method
        self.path = path
        self.tag = tag
        self.summary = summary
        self.note = note
        self.parameters = parameters
        self.unsupportedParameters = unsupportedParameters
        self.body = body
        self.answer = answer
        self.errors = errors
        self.isAlwaysServed = isAlwaysServed
        self.reportsHealth = reportsHealth
        self.isOpen = isOpen
        self.isAdmin = isAdmin
    }
}

extension Operation {
    var isConditional: Bool { parameters.contains { $0.field == .ifMatch || $0.field == .ifNoneMatch } }

    @inline(__always)
    func bodyLimit(_ limits: HTTPLimits) -> Int { max(limits.maximumBodyBytes, maximumBodyBytes ?? 0) }

    var isRead: Bool { method == .get }

    /// An example of a fault in a request; `nil` if a request cannot have one.
    var sampleFault: RequestFault? {
        var faults = RequestFaults(showsValues: !isAdmin)
        if let body, case .object(let properties) = body.kind, let property = properties.last {
            property.schema.check(.number("1"), at: "body.\(property.name)", &faults)
        } else if let parameter = parameters.first(where: { $0.place != .header }) {
            _ = parameter.schema.read("", at: parameter.location, &faults)
        }
        return faults.list.first
    }
}
