internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore

extension FixedMembers {
    /// Reads the fixed members from the body of an update, which was checked against its schema.
    init(_ body: JSONObject) {
        self.init(externID: body.string("extern_id"))
        id = body.integer("id")
        // Libraries write times in forms of their own, so the text is parsed. `.min` stands for an invalid time, which
        // no todo has.
        createdAtMilliseconds = body.string("created_at").map { Timestamp.parse($0) ?? .min }
    }

    /// A fault for each member whose value differs from that of `todo`.
    ///
    /// - Parameter body: the body from which these members were read.
    func faults(against todo: Todo, in body: JSONObject) -> RequestFaults {
        var faults = RequestFaults()
        for (name, member) in [
            ("id", FixedMembers(id: id)), ("extern_id", FixedMembers(externID: externID)),
            ("created_at", FixedMembers(createdAtMilliseconds: createdAtMilliseconds)),
        ] where !member.agree(with: todo) {
            faults.add("expected what the todo has, since it cannot be changed", at: "body.\(name)", body[name])
        }
        return faults
    }
}
