internal import ACSAPIValues
internal import ACSMembership
internal import ACSOperations
internal import HTTPTypes
internal import NIOCore

/// An event of `GET /events`.
enum FeedEvent: ServerEvent {
    case todo(ChangeEvent)
    case member(name: String, address: String, MemberStatus)

    var name: StaticString { if case .todo(let event) = self { event.name } else { "member" } }

    var byteCount: Int {
        switch self {
        case .todo(let event): event.byteCount
        case .member(let name, _, _): 192 + name.utf8.count
        }
    }

    func writeData(to buffer: inout ByteBuffer) {
        switch self {
        case .todo(let event): event.writeData(to: &buffer)
        case .member(let name, let address, let status):
            buffer.writeJSON(["name": .string(name), "addr": .string(address), "status": .string(status.rawValue)])
        }
    }
}

extension Operation {
    static let events = Operation(
        id: "events", method: .get, path: "/events", tag: todosTag, summary: "Follow the changes of todos and members",
        note:
            "Server-sent events. The first one is `ready`, or `reset` if the node cannot resume after `Last-Event-ID`. "
            + "After a `reset`, list the todos again. `created`, `updated` and `deleted` have the todo. `member` has the "
            + "new state of a member. The node cuts off a reader that falls too far behind. With `Accept: text/event-stream`, "
            + "an empty stream stands for each 503, so that an `EventSource` tries again.",
        parameters: [.lastEventID],
        answer: .events(
            note: "Events, until the node stops.",
            ["created": todoEvent, "updated": todoEvent, "deleted": todoEvent, "member": .member]))

    private static let todoEvent = Schema.object(
        named: "TodoEvent",
        [
            .required("todo", .todo),
            .required("local", Schema.boolean.noted("Whether this node has made the change.").example(false)),
            .optional("origin", Schema.string().noted("The node that has made the change.").example("node-2")),
        ])
}
