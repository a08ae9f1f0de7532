internal import ACSAPIValues
internal import ACSOperations
internal import HTTPTypes

/// The answers to writes that exceed a caller's rights or limits.
extension Problem {
    static let otherOwner: Problem = forbidden("only a named role can give a record another owner")
    static let otherTeam: Problem = forbidden("a member cannot move a record to another team")
    static let widerReach: Problem = forbidden(
        "a caller cannot give its own owner or team to a record that it may not read")
    static let foreignID: Problem = forbidden(
        "a caller cannot give its own owner or team to a new record whose id does not begin with them")
    static let idOfOtherUser: Problem = forbidden(
        "an id with a colon must begin with the sub of the JWT, as in SUB:NAME")
    static let foreignTeam: Problem = forbidden("a new record must belong to a team that the JWT names")
    static let noSubject: Problem = forbidden("a new record needs an owner, and the request has no JWT with a sub")
    static let chosenID: Problem = forbidden("choosing an id needs the right to update; create the record by POST")
    static let longerTimeToLive: Problem = forbidden("ttl can only shorten the time to live of the collection")
    static let earlierEnd: Problem = forbidden(
        "a shorter ttl needs the right to delete, unless the node gives the record a new id")
    static let foreignDelete: Problem = forbidden(
        "a user can undo only a delete by the same role, and no expiry; create the record again")
    static let changedRights: Problem = .init(
        status: .serviceUnavailable, detail: "the rights to the collection have changed; repeat the request",
        headers: [.retryAfter: "1"])

    static func forbidden(_ detail: String) -> Problem { Problem(status: .forbidden, detail: detail) }

    static func protected(field name: String) -> Problem { forbidden("the caller may not write the field \(name)") }

    static func protectedFromDelete(field name: String) -> Problem {
        forbidden("the field \(name) is set, and the caller may not write it, so it may not end the record")
    }

    static func tooManyWrites(_ rate: String, retryAfterSeconds: Int) -> Problem {
        Problem(
            status: .tooManyRequests, detail: "the limit for the writes of one user is \(rate)",
            headers: [.retryAfter: String(retryAfterSeconds)])
    }

    static func invalid(_ message: String, at member: String, _ value: JSONValue? = nil) -> Problem {
        .invalid(RequestFaults(list: [RequestFault(message: message, location: "body.\(member)", value: value)]))
    }
}
