package import ACSAPIValues
internal import ACSReplicatedData

extension Schema {
    /// Clients and proxies remove `.` and `..` from a path (RFC 3986 §5.2.4), so no client could ask for such a record.
    package static let recordID = string(
        length: 1...RowKey.maxIDLength,
        pattern: Pattern(expression: #"^(?!\.{1,2}$)"#, expectation: "anything but . and .., which no path can hold") {
            $0 != "." && $0 != ".."
        }
    ).noted("The same on every node.").example("tea")

    static let newRecordID = any.noted("A text, or an integer that counts as its digits. By default a UUIDv7.").example(
        "tea"
    )
    .checked(
        documentedAs: [
            ("type", ["string", "integer", "null"]), ("minLength", 1), ("maxLength", .integer(RowKey.maxIDLength)),
        ]
    ) { value in
        guard let id = value.recordID else { return "expected string or integer" }
        var faults = RequestFaults()
        recordID.check(.string(id), at: "", &faults)
        return faults.list.first?.message
    }
}

extension JSONValue {
    /// An integer counts as its digits.
    package var recordID: String? {
        switch self {
        case .string(let text): text
        case .number(let text):
            text.utf8.allSatisfy { $0 == UInt8(ascii: "-") || $0 &- UInt8(ascii: "0") < 10 }
                ? text : Int64(jsonNumber: text).map(String.init)
        default: nil
        }
    }
}
