internal import Membership
internal import Operations
internal import Runtime
internal import Store
internal import Transport

/// Turns the changes of the store and of membership into events, and counts the changes of todos.
final class EventFeed: Sendable {
    let stream: EventStream<FeedEvent>
    let localChanges = AtomicCount()
    let remoteChanges = AtomicCount()
    private let nodeName: String
    /// The names of the listed members.
    private let names = LockedBox<[NodeID: String]>([:])

    init(nodeName: String, limits: EventLimits) {
        self.nodeName = nodeName
        stream = EventStream(limits)
    }

    var endpoint: Endpoint { Endpoint(.events) { [stream] in try stream.response(to: $0) } }

    /// See `StoreConfiguration.onTodoChanges`.
    func note(_ changes: [TodoChange]?) {
        guard let changes else { return stream.reset() }
        let localCount = changes.count { $0.origin == nil }
        localChanges.add(localCount)
        remoteChanges.add(changes.count - localCount)
        stream.send(events(of: changes))
    }

    /// For the driver alone.
    func note(_ event: MembershipEvent) {
        switch event {
        case .memberJoined(let member), .memberUpdated(let member), .memberSuspected(let member, _),
            .memberRefuted(let member), .memberFailed(let member, _), .memberLeft(let member):
            guard member.isConfirmed else { return }
            if let id = member.nodeID, names.value[id] != member.name {
                forget(member)
                names.value[id] = member.name
            }
            stream.send([.member(name: member.name, address: "\(member.address)", member.status)])
        case .memberForgotten(let member) where member.isConfirmed: forget(member)
        default: break
        }
    }

    private func forget(_ member: Member) { names.value = names.value.filter { $0.value != member.name } }

    private func events(of changes: [TodoChange]) -> [FeedEvent] {
        let names = names.value
        return changes.map { change in
            guard let origin = change.origin else { return .todo(change, origin: nodeName) }
            return .todo(change, origin: names[origin])
        }
    }
}
