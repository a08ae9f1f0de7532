internal import ACSAPIValues
internal import ACSStore

extension JSONValue {
    /// The text, number or time that MongoDB's Extended JSON wraps, as in `{"$oid": "5f1a…"}`. Any other value stays.
    var unwrapped: JSONValue {
        guard case .object(let object) = self, object.members.count == 1 else { return self }
        switch (object.members[0].name, object.members[0].value.unwrapped) {
        case ("$oid", .string(let text)), ("$uuid", .string(let text)), ("$date", .string(let text)):
            return .string(text)
        case ("$date", .number(let text)):
            guard let time = Int64(text), Timestamp.parse(Timestamp.format(time)) == time else { return self }
            return .string(Timestamp.format(time))
        case ("$numberInt", .string(let text)), ("$numberLong", .string(let text)),
            ("$numberDouble", .string(let text)),
            ("$numberDecimal", .string(let text)):
            return (try? JSONValue(parsing: text.utf8)) == .number(text) ? .number(text) : self
        default: return self
        }
    }
}
