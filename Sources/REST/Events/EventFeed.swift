internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Transport

/// Turns the changes of the store and of membership into events, and counts the changes of todos.
final class EventFeed: Sendable {
    let stream: EventStream<FeedEvent>
    let records: EventStream<RecordEvent>
    let localChanges = AtomicCount()
    let remoteChanges = AtomicCount()
    private let nodeName: String
    private let resources: [String: RecordResource]
    /// The names of the listed members.
    private let names = LockedBox<[NodeID: String]>([:])

    init(nodeName: String, limits: EventLimits, resources: [RecordResource] = []) {
        self.nodeName = nodeName
        self.resources = Dictionary(uniqueKeysWithValues: resources.map { ($0.declaration.name, $0) })
        let seats = limits.makeSeats()
        stream = EventStream(limits, seats: seats)
        records = EventStream(limits, seats: seats, hasViews: true)
    }

    /// Those of both streams together.
    var figures: EventFigures {
        get async {
            var sum = await stream.figures
            let other = await records.figures
            sum.readers += other.readers
            sum.events += other.events
            sum.cutReaders += other.cutReaders
            return sum
        }
    }

    func endpoint(of resource: RecordResource, _ parts: NodeParts) -> Endpoint {
        Endpoint(resource.liveOperation) { [records] in
            try records.response(to: $0, view: LiveQuery($0, resource, parts.node).view)
        }
    }

    /// See `StoreConfiguration.onRecordChanges`.
    func note(records changes: [RecordChange]?) {
        guard let changes else { return records.reset() }
        records.send(events(of: changes))
    }

    private func events(of changes: [RecordChange]) -> [RecordEvent] {
        let names = names.value
        return changes.compactMap { change in
            guard let record = change.new ?? change.old, let resource = resources[record.key.collection] else {
                return nil
            }
            return RecordEvent(change, in: resource, origin: change.origin.map { names[$0] } ?? nodeName)
        }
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
