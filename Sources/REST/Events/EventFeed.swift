internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport

/// Turns the changes of the store and of membership into events, and counts those of the store. Todos and
/// records have a ring each, so that records cannot displace the events of todos.
final class EventFeed: Sendable {
    let seats: SharedRoom
    let stream: EventStream<FeedEvent>
    let records: EventStream<ChangeEvent>
    let localChanges = AtomicCount()
    let remoteChanges = AtomicCount()
    private let nodeName: String
    private let resources: LockedBox<[String: RecordResource]> = LockedBox([:])
    /// The names of the listed members.
    private let names = LockedBox<[NodeID: String]>([:])

    init(nodeName: String, limits: EventLimits) {
        self.nodeName = nodeName
        seats = limits.makeSeats()
        stream = EventStream(limits, seats: seats)
        records = EventStream(limits, seats: seats, hasViews: true)
    }

    /// Makes events for these collections from now on, and returns them. The readers of a changed one are sent away. The
    /// `reset` keeps them from resuming behind events of the old form.
    func follow(_ collections: [CollectionDeclaration], basePath: String, clock: HeldClock) -> [RecordResource] {
        let old: [String: RecordResource] = resources.value
        let new: [RecordResource] = collections.map { declaration in
            old[declaration.name].flatMap { $0.declaration == declaration ? $0 : nil }
                ?? RecordResource(declaration, basePath: basePath, clock: clock)
        }
        resources.value = Dictionary(uniqueKeysWithValues: new.map { ($0.declaration.name, $0) })
        let replaced: [RecordResource] = old.values.filter { each in !new.contains { $0 === each } }
        for resource in replaced { resource.isReplaced.set(true) }
        if !replaced.isEmpty { records.reset() }
        return new
    }

    /// Those of both streams together.
    var figures: EventFigures {
        get async {
            var sum = await stream.figures
            let other = await records.figures
            sum.readers += other.readers
            sum.events += other.events
            sum.wakes += other.wakes
            sum.cutReaders += other.cutReaders
            return sum
        }
    }

    func endpoint(of resource: RecordResource, _ node: Node) -> Endpoint {
        Endpoint(resource.liveOperation) { [records, resources] arguments in
            let query: LiveQuery = try await LiveQuery(arguments, resource, among: resources.value, node)
            return try records.response(to: arguments, view: query.view)
        }
    }

    var endpoint: Endpoint { Endpoint(.events) { [stream] in try stream.response(to: $0) } }

    /// See `StoreConfiguration.onChanges`.
    func note(_ changes: ItemChanges) {
        count(changes[.todo] ?? [])
        count(changes[.record] ?? [])
        send(changes[.todo], to: stream) { .todo(ChangeEvent($0, in: nil, origin: $1)) }
        send(changes[.record], to: records) { [resources = resources.value] change, origin in
            (change.new ?? change.old).flatMap { resources[$0.key.collection] }.map {
                ChangeEvent(change, in: $0, origin: origin)
            }
        }
    }

    /// A conflict is stored as a record, but no client has written it.
    private func count(_ changes: [ItemChange]) {
        var (localCount, remoteCount): (Int, Int) = (0, 0)
        for index in changes.indices {
            if let record = (changes[index].new ?? changes[index].old)?.record, Conflict.isKey(record.key) { continue }
            if changes[index].origin == nil { localCount += 1 } else { remoteCount += 1 }
        }
        if localCount > 0 { localChanges.add(localCount) }
        if remoteCount > 0 { remoteChanges.add(remoteCount) }
    }

    private func send<Event>(
        _ changes: [ItemChange]?, to stream: EventStream<Event>, _ make: (ItemChange, String?) -> Event?
    ) {
        guard let changes else { return stream.reset() }
        guard !changes.isEmpty else { return }
        let names: [NodeID: String] = names.value
        stream.send(changes.compactMap { make($0, $0.origin.map { names[$0] } ?? nodeName) })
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
}
