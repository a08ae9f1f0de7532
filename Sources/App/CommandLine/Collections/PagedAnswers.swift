internal import ACSAPIValues
internal import ACSImport

/// What the answers to the requests of one command have said so far.
struct PagedAnswers {
    /// For the next request; `nil` at the beginning and at the end.
    private(set) var after: String?
    private(set) var notAsked = NotAsked()
    /// The last answer that had `losses`, or else an empty one.
    private(set) var lossy = JSONObject()

    mutating func note(_ answer: JSONObject) {
        after = answer.string("after")
        notAsked.note(answer)
        if answer["losses"] != nil { lossy = answer }
    }
}
