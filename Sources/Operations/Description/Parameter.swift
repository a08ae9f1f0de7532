package import ACSAPIValues
internal import HTTPTypes

extension Operation {
    /// A value in the path, the query or a header of a request. A class, because the responder looks at each parameter
    /// for every request, and copying a struct would cost more.
    package final class Parameter: Sendable {
        /// The part of a request that has the parameter.
        package enum Place: String, Sendable {
            /// A `{name}` in the path, which is never missing.
            case path
            case query, header
        }

        /// The name in the request. `Arguments` finds the value by it.
        package let name: String
        let place: Place
        let schema: Schema
        let note: String
        let isRequired: Bool
        /// The place that faults mention, such as `query.limit`.
        package let location: String
        /// The name as a header field; `nil` for other places.
        let field: HTTPField.Name?

        /// - Parameters:
        ///   - schema: of an integer, a boolean or a string.
        ///   - note: one sentence for the document.
        ///   - isRequired: for the document. The endpoint has to refuse a request without the parameter.
        package init(_ name: String, in place: Place, _ schema: Schema, _ note: String, isRequired: Bool = false) {
            self.isRequired = isRequired || place == .path
            self.name = name
            self.place = place
            self.schema = schema
            self.note = note
            location = "\(place.rawValue).\(name)"
            field = place == .header ? HTTPField.Name(name) : nil
        }
    }
}
