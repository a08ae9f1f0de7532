internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// The time that an undo goes back to.
package enum PastTime: Sendable {
    case at(milliseconds: Int64)
    case ago(milliseconds: Int64)

    /// The end of the message "expected …" for a refused `text`.
    package static func expectation(for text: String) -> String {
        Quantity.expectation("a time such as 2026-01-02T03:04:05Z, or a duration such as 10m", for: text)
    }

    /// `nil`: the text is not of a form that `expectation(for:)` names. A duration needs its unit, since `2026` may mean a year.
    package init?(_ text: String) {
        if case .timestamp(let time)? = FieldType.timestamp.content(of: .string(text)) {
            self = .at(milliseconds: time)
        } else if text.last?.isLetter == true, case .milliseconds(let duration)? = TimeToLive(text) {
            self = .ago(milliseconds: duration)
        } else {
            return nil
        }
    }

    /// Since 1970.
    package func milliseconds(at now: Int64) -> Int64 {
        switch self {
        case .at(let time): time
        case .ago(let duration): now - duration
        }
    }
}
