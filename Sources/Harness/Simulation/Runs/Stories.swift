internal import ACSReplicatedData
internal import ACSStore
internal import Transport

/// Clients that each follow a few records of their own through some requests, on any nodes. The answers alone tell what all
/// nodes have to show in the end, so these checks need no stamp.
struct Stories {
    /// One request.
    private final class Step {
        /// `nil` until the client has an answer. `false`: 404 or 409.
        var isDone: Bool?
        /// The first record of the request, as the node's disk had it at the answer.
        var row: EncodedRow?
        var writer: NodeID?
        /// That of its write. Without one, it is the node's time at the request.
        var stamp: Stamp?
        /// The node's time was right, within the limit of the manual.
        var isTimely: Bool = true
    }

    private final class Story {
        let keys: [String]
        let site: String?
        /// Those that a node has accepted, by their places in the story.
        var steps: [Int: Step] = [:]

        /// The second record of a batch is a shared one.
        init(_ ids: [String], at site: String?) {
            self.site = site
            keys = ids.enumerated().map { SiteKeys.key($1, at: $0 == 1 ? nil : site) }
        }
    }

    /// Right clocks order two requests that are this far apart.
    private static let pause: Duration = .seconds(4)
    private static let longestErrorMilliseconds: Int64 = 1_900
    private static let long: TimeToLive = .milliseconds(86_400_000 * 30)

    let end: EngineInstant

    /// Schedules the next story, which schedules the one after it.
    func schedule(in world: World) {
        guard world.options.faults.sessions > 0 else { return }
        let wait: Duration = world.sessions.generator.duration(
            in: .zero ... .seconds(360 / world.options.faults.sessions))
        guard world.now + wait < end else { return }
        world.perform(in: wait) { world in
            let number: UInt64 = world.sessions.nextRequest()
            let site: String? = world.site(numbered: Int(number))
            switch world.sessions.pick(6) {
            case 0: renewal(Story(["renewed-\(number)"], at: site), world)
            case 1: logout(Story(["ended-\(number)"], at: site), world)
            case 2: repeatedCreate(Story(["order-\(number)"], at: site), world)
            case 3: successor(Story(["seat-\(number)"], at: site), world)
            default: batches(Story(["a", "b", "c"].map { "batch-\(number)\($0)" }, at: site), world)
            }
            schedule(in: world)
        }
    }

    /// A record gets a short life, and then a long one or `ttl=never`. It stays.
    private func renewal(_ story: Story, _ world: World) {
        let short: TimeToLive = .milliseconds(Int64(1_000 + world.sessions.pick(8_000)))
        ask(0, .create(text: "0"), .never, after: .zero, story, world)
        ask(1, .update(text: "1", completed: nil), short, after: Self.pause, story, world)
        let last: TimeToLive = world.sessions.pick(3) == 0 ? Self.long : .never
        ask(2, .update(text: "2", completed: nil), last, after: Self.pause * 2, story, world)
        world.sessions.endings.append { world in
            guard let step = story.steps[2], step.isDone == true, let row = step.row else { return }
            let found: UserRecord? = world.reference.replica.rows[row.key.text]?.record
            guard found?.isAlive(at: world.trueMilliseconds + World.day * 10) != true else { return }
            let evicted: Set<NodeID> = world.sessions.evictedAtSweep[row.key.text] ?? []
            let excuse: Excuse? =
                excuse(for: step, in: story, world) ?? world.excuses.sweptKeys[row.key.text]
                ?? (evicted.contains(row.header.latestStamp.origin) ? .evictedRenewal : nil)
            world.violate(.expiry, "\(row.key) ends, though its last renewal said otherwise", of: row, unless: excuse)
        }
    }

    /// A session is renewed, and deleted when it would have ended otherwise. The client takes a 404 for success.
    private func logout(_ story: Story, _ world: World) {
        ask(0, .create(text: "0"), .milliseconds(6_000), after: .zero, story, world)
        ask(1, .update(text: "1", completed: nil), Self.long, after: Self.pause, story, world)
        ask(2, .delete, nil, after: Self.pause * 2, story, world)
        world.sessions.endings.append { world in
            // A node without any row of the session has not heard of it, which a token would have shown.
            guard let step = story.steps[2], step.isDone != nil, let row = step.row,
                world.reference.replica.rows[row.key.text]?.record?.isAlive(
                    at: world.trueMilliseconds + World.day * 10) == true
            else { return }
            world.violate(
                .resurrection, "the logout of \(row.key) is undone", of: row,
                unless: excuse(for: step, in: story, world))
        }
    }

    /// An order is created and paid. Then the client repeats the create.
    private func repeatedCreate(_ story: Story, _ world: World) {
        ask(0, .create(text: "order"), nil, after: .zero, story, world)
        ask(1, .update(text: nil, completed: true), nil, after: .seconds(1), story, world)
        ask(2, .create(text: "order"), nil, after: .seconds(1) + Self.pause, story, world)
        world.sessions.endings.append { world in
            guard let step = story.steps[1], step.isDone == true, let row = step.row,
                world.reference.replica.visible(row.key.text)?.completed?.value != true
            else { return }
            let excuse: Excuse? = excuse(for: step, in: story, world)
            world.violate(.lostWrite, "\(row.key) is not paid", of: row, unless: excuse)
        }
    }

    /// A record is deleted, and its id is used for another one. Then a node that still has the first one updates that.
    private func successor(_ story: Story, _ world: World) {
        ask(0, .create(text: "anna"), nil, after: .zero, story, world)
        ask(1, .delete, nil, after: Self.pause, story, world)
        ask(2, .create(text: "bert"), nil, after: Self.pause * 2, story, world)
        ask(3, .update(text: nil, completed: true), nil, after: Self.pause * 3, story, world)
        world.sessions.endings.append { world in
            guard let step = story.steps[3], step.isDone == true, let row = step.row, row.todo.text?.value == "anna",
                let delete = story.steps[1], delete.isDone == true, story.steps[2]?.isDone == true,
                let last = world.reference.replica.visible(row.key.text), last.text?.value == "bert",
                last.completed?.value == true
            else { return }
            let excuse: Excuse? = excuse(for: delete, in: story, world)
            world.violate(.resurrection, "an update of \(row.key) shows in its successor", of: row, unless: excuse)
        }
    }

    /// Two batches write the same records at once, in opposite orders. One of them wins in all records.
    private func batches(_ story: Story, _ world: World) {
        ask(0, .create(text: "0"), nil, after: .zero, story, world)
        for place in 1...2 {
            ask(place, .update(text: "\(place)", completed: nil), nil, after: .seconds(1), story, world)
        }
        world.sessions.endings.append { world in
            let rows: [EncodedRow?] = story.keys.map { world.reference.replica.rows[ByteString($0)] }
            guard Set(rows.map { $0?.todo.text?.value }).count > 1, let row = rows.compactMap({ $0 }).first else {
                return
            }
            // A power cut with `synchronous: normal` may take a site's part from the hub, after the shared part has left.
            let isTaken: Bool =
                story.site != nil && world.synchronous == .normal
                && world.excuses.forgottenKeys[ByteString(story.keys[0])] != nil
                && story.steps.values.contains { $0.writer == world.reference.nodeID }
            let isLost: Bool =
                isTaken || story.steps.values.contains { $0.writer.map(world.excuses.lost.contains) == true }
            let contest: Excuse? = story.keys.compactMap { world.graveyard.contested[ByteString($0)]?.excuse }.first
            world.violate(.batch, "\(story.keys) differ", of: row, unless: isLost ? .partOfBatch : contest)
        }
    }

    private func excuse(for step: Step, in story: Story, _ world: World) -> Excuse? {
        guard let row = step.row else { return nil }
        return world.excuses.exempted[row.latestWrite] ?? world.graveyard.contested[row.key.text]?.excuse
            ?? (isMisled(story, world) ? .wrongClock : nil)
    }

    /// Whether a wrong time has stamped two requests in another order than they were made, or could not be detected.
    private func isMisled(_ story: Story, _ world: World) -> Bool {
        guard !story.steps.values.allSatisfy(\.isTimely) else { return false }
        let stamps: [Stamp] = story.steps.sorted { $0.key < $1.key }.compactMap { $0.value.stamp }
        let isUndetected: Bool = world.sessions.lives[ByteString(story.keys[0])]?.contains { $0.isUnknown } == true
        return stamps != stamps.sorted() || isUndetected
    }

    private func ask(
        _ place: Int, _ kind: WriteKind, _ timeToLive: TimeToLive?, after delay: Duration, _ story: Story,
        _ world: World
    ) {
        guard world.now + delay < end else { return }
        world.perform(in: delay) { world in
            let index: Int = world.holder(of: story.site, for: world.sessions.pick(world.nodes.count))
            let (node, step): (SimulatedNode, Step) = (world.nodes[index], Step())
            let (number, asked): (UInt64, Int64) = (world.sessions.nextRequest(), world.trueMilliseconds)
            let keys: [String] = place == 2 ? story.keys.reversed() : story.keys
            let areAllRight: Bool = world.astray.isEmpty
            func isRight(_ milliseconds: Int64) -> Bool {
                areAllRight || abs(milliseconds - asked) <= Self.longestErrorMilliseconds
            }
            (step.writer, step.isTimely) = (node.nodeID, isRight(world.reading(node).milliseconds))
            step.stamp = Stamp(time: HybridTime(milliseconds: world.reading(node).milliseconds), origin: node.nodeID)
            world.sessions.answers[number] = { _, outcome in
                switch outcome {
                case .written(let row, _):
                    (step.isDone, step.row) = (true, row)
                    step.stamp = row.header.latestStamp
                    if !isRight(row.header.latestStamp.time.milliseconds) { step.isTimely = false }
                case .refused(let row): (step.isDone, step.row) = (false, row)
                default: break
                }
            }
            if world.write(kind, keys: keys, on: node.index, timeToLive: timeToLive, request: number) {
                story.steps[place] = step
            }
        }
    }
}
