internal import ACSReplication

extension WriteConcern {
    /// The end of the message "expected …".
    package static let expectation: String = "majority, all, or a number from 1 to 9999"

    /// `nil`: the text is not of the form of `expectation`.
    package init?(_ text: String) {
        switch text {
        case "majority": self = .majority
        case "all": self = .all
        default:
            guard let count = Int(text), (1...9_999).contains(count), String(count) == text else { return nil }
            self = .count(count)
        }
    }

    /// The form that `init` reads.
    package var text: String {
        if case .count(let count) = self { String(count) } else { self == .all ? "all" : "majority" }
    }
}
