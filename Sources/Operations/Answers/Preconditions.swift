package import ACSAPIValues
package import HTTPTypes
package import HummingbirdCore

/// The conditions that a request sets for the state of the resource (RFC 9110 §13).
package struct Preconditions: Sendable {
    /// `nil`: no condition.
    let ifMatch: EntityTagList?
    /// `nil`: no condition.
    let ifNoneMatch: EntityTagList?

    /// The most tags in one header. Other writes may wait while a write compares its tags.
    static let maximumTagCount = 100

    /// Reads the parameters `ifMatch` and `ifNoneMatch`. A parameter that the operation does not have sets no
    /// condition. Throws a 422 if a header has too many tags.
    package init(_ arguments: borrowing Arguments) throws(Problem) {
        ifMatch = try Self.tags(of: .ifMatch, arguments)
        ifNoneMatch = try Self.tags(of: .ifNoneMatch, arguments)
    }

    /// Reads the headers of a request that is part of a body. Their names may be in any case.
    package init(headers: JSONObject) throws(Problem) {
        var arguments = Arguments()
        for parameter in [Operation.Parameter.ifMatch, .ifNoneMatch] {
            guard let header = headers.pairs.first(where: { $0.name.lowercased() == parameter.name.lowercased() })
            else {
                continue
            }
            // A value of another type names no tag.
            arguments.parameters.append((parameter.name, .text(headers.string(header.name) ?? "")))
        }
        try self.init(arguments)
    }

    /// Whether the request has no condition.
    package var isEmpty: Bool { ifMatch == nil && ifNoneMatch == nil }

    /// Whether the request has `If-Match`, with tags or `*`.
    package var hasIfMatch: Bool { ifMatch != nil }

    /// Whether a condition is about a version of the resource, and not only about its existence.
    package var namesTags: Bool { [ifMatch, ifNoneMatch].contains { if case .tags? = $0 { true } else { false } } }

    /// A weak tag in `If-Match` never matches (RFC 9110 §13.1.1), so reading again would not help. Adds that to a 412.
    package func explaining(_ problem: Problem) -> Problem {
        guard problem.status == .preconditionFailed, case .tags(let tags)? = ifMatch, tags.contains(where: \.isWeak)
        else { return problem }
        var problem: Problem = problem
        problem.detail =
            "If-Match has a weak tag, which never matches; if a compressing proxy has put W/ before the tag, remove that"
        return problem
    }

    /// Whether a write may change the resource with this tag; `nil`: the resource does not exist.
    package func allowWrite(over tag: EntityTag?) -> Bool {
        tag.map { isMatchMet($0) && isNoneMatchMet($0) } ?? (ifMatch == nil)
    }

    private static func tags(
        of parameter: Operation.Parameter, _ arguments: Arguments
    ) throws(Problem) -> EntityTagList? {
        guard let list = arguments.text(parameter.name).map({ EntityTagList($0) }) else { return nil }
        if case .tags(let tags) = list, tags.count > maximumTagCount {
            var faults = RequestFaults()
            faults.add("expected at most \(maximumTagCount) tags", at: parameter.location, nil)
            throw .invalid(faults)
        }
        return list
    }

    /// The answer to a read if the client already has the representation: 304. `nil` if the client needs the
    /// representation. Throws 412 if `If-Match` does not match `tag`.
    ///
    /// - Parameter headers: the headers of the full answer.
    package func answer(for tag: EntityTag, _ headers: HTTPFields) throws(Problem) -> Response? {
        guard isMatchMet(tag) else { throw .preconditionFailed }
        guard !isNoneMatchMet(tag) else { return nil }
        var response = Response(status: .notModified, headers: headers)
        // RFC 9110 §8.6 and §15.4.5 allow only the values of the full answer, which was not made.
        response.headers[.contentLength] = nil
        response.headers[.contentType] = nil
        return response
    }

    private func isMatchMet(_ tag: EntityTag) -> Bool {
        switch ifMatch {
        case nil, .any: true
        case .tags(let tags): tags.contains { $0.isStronglyEqual(to: tag) }
        }
    }

    private func isNoneMatchMet(_ tag: EntityTag) -> Bool {
        switch ifNoneMatch {
        case nil: true
        case .any: false
        case .tags(let tags): !tags.contains { $0.isWeaklyEqual(to: tag) }
        }
    }
}

extension Operation.Parameter {
    /// The header `If-Match`, which `Preconditions` reads.
    package static let ifMatch = Operation.Parameter(
        "If-Match", in: .header, .string(),
        "ETags, or `*`. The answer is 412, and nothing changes, unless the current strong ETag is one of them.")
    /// The header `If-None-Match`, which `Preconditions` reads.
    package static let ifNoneMatch = Operation.Parameter(
        "If-None-Match", in: .header, .string(),
        "ETags that the client has, or `*`. If the current one is among them, a read answers 304 without a body, and "
            + "a write 412.")
}
