internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Clients behind a balancer: each request goes to any node, with the token of the client's earlier writes.
struct Sessions {
    /// What one client has written.
    struct Chain {
        var token: SyncToken = SyncToken()
        /// The latest writes.
        var rows: [EncodedRow] = []
    }

    private final class Client { var chain: Chain = Chain() }

    let end: EngineInstant
    private let clients: [Client] = (0..<3).map { _ in Client() }

    init(end: EngineInstant) { self.end = end }

    /// Schedules the next request, which schedules the one after it.
    func schedule(in world: World) {
        guard world.options.faults.sessions > 0 else { return }
        let wait = world.sessions.generator.duration(in: .zero ... .seconds(120 / world.options.faults.sessions))
        guard world.now + wait < end else { return }
        world.perform(in: wait) { world in
            request(of: clients[world.sessions.pick(clients.count)], on: world.sessions.pick(world.nodes.count), world)
            schedule(in: world)
        }
    }

    private func request(of client: Client, on index: Int, _ world: World) {
        let chain = client.chain
        world.wait(for: .token(chain.token), on: index) { world, end in
            guard end.cause == .met else {
                if end.cause == .writerGone || world.sessions.pick(10) == 0 { client.chain = Chain() }
                return
            }
            world.checkToken(of: chain, on: world.nodes[index])
            world.perform(in: .zero, whileRunning: index) { write(after: chain, of: client, on: index, $0) }
        }
    }

    private func write(after chain: Chain, of client: Client, on index: Int, _ world: World) {
        let (began, number) = (world.now, world.sessions.nextRequest())
        let isLease = world.sessions.pick(2) == 0
        let lease: Int = isLease ? world.sessions.pick(12) : 0
        let site: String? = world.site(numbered: lease, on: index)
        let key: String = isLease ? SiteKeys.key("lease-\(lease)", at: site) : "session-\(number)"
        let update = WriteKind.update(text: "s\(number)", completed: nil)
        let kinds: [WriteKind] = [
            .create(text: "s\(number)"), .create(text: "s\(number)"), update, update, update, .delete,
        ]
        let kind: WriteKind = kinds[isLease ? world.sessions.pick(kinds.count) : 0]
        let life = TimeToLive.milliseconds(Int64(500 + world.sessions.pick(8_000)))
        let timeToLive: TimeToLive? = isLease ? (world.sessions.pick(8) == 0 ? .never : life) : nil
        world.sessions.answers[number] = { world, outcome in
            guard case .written(let row, _) = outcome else { return }
            world.awaitNumber(on: index) { world, head in
                var chain = chain
                chain.token.add(head, at: world.now)
                chain.rows = chain.rows.suffix(15) + [row]
                client.chain = chain
                guard world.sessions.pick(2) == 0 else { return }
                let concern: WriteConcern = world.sessions.pick(3) == 0 ? .all : .majority
                let sites: Set<SiteID?> = [site.map { SiteID($0) }]
                world.wait(for: .replicas([concern], upTo: head.head, sites: sites), on: index) { world, end in
                    world.checkConcern(concern, end, of: row, since: began, on: world.nodes[index])
                }
            }
        }
        world.write(kind, keys: [key], on: index, timeToLive: timeToLive, request: number)
    }
}

extension World {
    /// A request waits at a node that serves. `then` runs within the effects of the core, and not if the process ends.
    func wait(for wait: Wait, on index: Int, then: @escaping (World, Wait.End) -> Void) {
        guard isServing(index) else { return }
        let id = sessions.nextRequest()
        sessions.waits[id] = then
        order(.wait(wait, id: id), on: index)
    }

    /// Gives the head of the node's stream, once its core has numbered all commits so far.
    func awaitNumber(on index: Int, then: @escaping (World, ReplicationMessage.StreamHead) -> Void) {
        perform(in: .microseconds(200), whileRunning: index) { world in
            guard let process = world.nodes[index].process else { return }
            guard world.nodes[index].replica.committed.waiting.count == 0, process.held.isEmpty, !process.isPaused
            else {
                return world.perform(in: .milliseconds(10), whileRunning: index) {
                    $0.awaitNumber(on: index, then: then)
                }
            }
            then(world, process.withCore { $0.replication.ownHead })
        }
    }
}
