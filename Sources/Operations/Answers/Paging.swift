package import ACSAPIValues
package import HTTPTypes

// The parts of a list that comes in pages. The API itself chooses the form of its cursors.

extension Operation.Parameter {
    /// The query parameter `limit`: the size of a page. `items` names the things in the list, such as `books`.
    package static func pageLimit(upTo maximum: Int64, items: String) -> Operation.Parameter {
        Operation.Parameter(
            "limit", in: .query, .integer(1...maximum).example(.number(String(min(100, maximum)))),
            "The most \(items) in the answer. The `Link` header leads to the next page.")
    }

    /// The query parameter `cursor`: the place where a page begins.
    package static func pageCursor(_ pattern: Schema.Pattern) -> Operation.Parameter {
        Operation.Parameter(
            "cursor", in: .query, .string(pattern: pattern),
            "The place where the page begins. Take it from the `Link` header of the previous page.")
    }
}

extension Operation.Header {
    /// Describes the header that `HTTPFields.setNextPage` writes.
    package static let nextPage = Self(
        name: .link, note: "The next page, with `rel=\"next\"`. Missing on the last page.")
}

extension HTTPFields {
    /// Links to the next page. `target` is a percent-encoded path with its query.
    package mutating func setNextPage(_ target: String) { self[.link] = "<\(target)>; rel=\"next\"" }
}

extension HTTPField.Name {
    /// Leads to the next page of a list (RFC 8288).
    package static let link: Self = {
        guard let name = Self("Link") else { preconditionFailure("Link is no name of a header") }
        return name
    }()
}
