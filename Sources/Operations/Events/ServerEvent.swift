package import ACSAPIValues
internal import HTTPTypes
package import NIOCore

/// One event of an `EventStream`.
package protocol ServerEvent: Sendable {
    /// The field `event`: one word.
    var name: StaticString { get }
    /// The approximate memory of this value, for the limit of waiting events.
    var byteCount: Int { get }
    /// Writes the field `data`: JSON without line breaks.
    func writeData(to buffer: inout ByteBuffer)
}

/// The events that every stream has.
enum StreamEvent: ServerEvent {
    /// The reader gets all events from here on.
    case ready
    /// The reader has missed events.
    case reset

    var name: StaticString { self == .ready ? "ready" : "reset" }
    var byteCount: Int { 0 }
    // A browser drops an event without data.
    func writeData(to buffer: inout ByteBuffer) { buffer.writeStaticString("{}") }
}

extension Operation.Parameter {
    /// The header with which a reader resumes a stream.
    package static let lastEventID = Operation.Parameter(
        "Last-Event-ID", in: .header, .string(), "The id of the last event that the client has received.")
}

extension Operation.Answer {
    static let eventsMediaType = "text/event-stream"

    /// A stream of server-sent events. `events`: the name of each event, and the schema of its data.
    package static func events(note: String, _ events: KeyValuePairs<String, Schema>) -> Self {
        var answer = Self(status: .ok, note: note, mediaType: eventsMediaType)
        let empty = Schema.object(named: "StreamEvent", [])
        answer.events = [("ready", empty), ("reset", empty)] + events.map { ($0, $1) }
        return answer
    }
}
