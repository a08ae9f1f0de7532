internal import Operations
internal import Replication

/// A time to live as declarations and queries have it.
extension TimeToLive {
    static let expectation: String = "a duration such as 90s, 30m or 7d, from 1ms to 36500d; or never"

    static let parameter: Operation.Parameter = Operation.Parameter(
        "ttl", in: .query,
        .string(
            pattern: Schema.Pattern(expression: "^(never|[1-9][0-9]{0,3}(ms|s|m|h|d))$", expectation: expectation) {
                TimeToLive($0) != nil
            }
        ).example("90s"),
        "The record's time to live from this write on, in place of the collection's: a duration, or `never`.")

    init?(_ text: String) {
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
