internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// A time to live as declarations and queries have it.
extension TimeToLive {
    /// The end of the message "expected …".
    package static let expectation: String = "a duration such as 90s, 30m or 7d, from 1ms to 36500d; or never"

    /// `nil`: the text is not of the form of `expectation`.
    package init?(_ text: String) {
        if text == "never" {
            self = .never
            return
        }
        guard let seconds = Quantity.seconds(text), (0.001...36_500 * 86_400).contains(seconds) else { return nil }
        self = .milliseconds(Int64((seconds * 1_000).rounded()))
    }

    /// Seconds, or `never`.
    var json: JSONValue {
        guard case .milliseconds(let count) = self else { return "never" }
        return FieldValue.Content.number(Double(count) / 1_000).json
    }
}
