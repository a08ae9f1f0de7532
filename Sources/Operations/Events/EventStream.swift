internal import HTTPTypes
package import HummingbirdCore
internal import NIOCore
internal import ServiceLifecycle

/// Sends the same server-sent events to many readers.
///
/// A reader has only a position in the shared `EventRing`. The stream cuts a reader off when the ring drops its next
/// event. A stream that has had no reader for some time has no ring and no timer, and discards events at once.
package actor EventStream<Event: ServerEvent>: Service {
    /// What a reader with a view sends next.
    private enum Step {
        case text(ByteBuffer)
        /// `isLast`: the bell rings for whatever follows.
        case pieces([EventPiece<Event>], isLast: Bool)
        /// `reset`, the view's snapshot, and then this `ready`.
        case snapshot(ready: ByteBuffer)
    }

    /// The events that are entering the ring, for the filters of the readers.
    private final class Round {
        var events: [Event] = []
    }

    private enum Phase {
        case idle
        case recording
        case ended
    }

    /// A step ends with the piece that passes this size.
    private static var stepBytes: Int { 90 << 10 }

    private let limits: EventLimits
    private let seats: SharedRoom
    private let hasViews: Bool
    private let inbox: EventInbox<Event>
    private let firstReader = Bell()
    private var phase = Phase.idle
    private var ring: EventRing<Event>
    private var readers: EventReaders = EventReaders()
    private let round: Round = Round()
    /// The events since the last round that woke all readers with news.
    private var backlogBytes: Int = 0
    private var lastLeft = ContinuousClock.now
    package private(set) var figures = EventFigures()

    /// Readers get events only while `run` runs.
    ///
    /// - Parameters:
    ///   - seats: `EventLimits.makeSeats` of several streams that share their limit of readers.
    ///   - hasViews: whether each reader has an `EventView`.
    package init(_ limits: EventLimits, seats: SharedRoom? = nil, hasViews: Bool = false) {
        (self.limits, self.hasViews) = (limits, hasViews)
        self.seats = seats ?? limits.makeSeats()
        inbox = EventInbox(maxBytes: limits.ringBytes / 2)
        ring = EventRing(maxBytes: limits.ringBytes, keepsEvents: hasViews)
    }

    /// Queues events for all readers, and returns at once. Call this after the changes have become visible: a new reader
    /// then finds each change in a read, or gets its event.
    package nonisolated func send(_ events: @autoclosure () -> [Event]) { inbox.add(events) }

    /// Tells all readers that changes have happened without events.
    package nonisolated func reset() { inbox.add { nil } }

    /// The answer of an operation with `Answer.events` and the parameter `lastEventID`. Throws `crowded` if the client
    /// or its user has too many readers.
    package nonisolated func response(to arguments: Arguments, view: EventView<Event>? = nil) throws(Problem)
        -> Response
    {
        precondition(hasViews == (view != nil), "either all readers of a stream have a view, or none")
        let seat: EventSeat = if let taken = arguments.seat { taken } else { try EventSeat(in: seats, for: arguments) }
        var headers: HTTPFields = [.contentType: Operation.Answer.eventsMediaType, .cacheControl: "no-store"]
        // Without this header, nginx collects events until its buffer is full.
        if let name = HTTPField.Name("X-Accel-Buffering") { headers[name] = "no" }
        let body = ResponseBody { writer in
            let (id, bell) = (ObjectIdentifier(seat), Bell())
            defer { extendLifetime(seat) }
            do {
                try await writer.write(await self.join(id, arguments, bell, view))
                for await _ in bell.rings {
                    if let view {
                        while let step = await self.nextStep(id) {
                            try await Self.send(step, of: view, to: &writer)
                            if case .pieces(_, isLast: true) = step { break }
                        }
                    } else {
                        while let bytes = await self.read(id) { try await writer.write(bytes) }
                    }
                }
            } catch is TokenWithdrawn {
                // The stream ends as at a stop. The client's next request learns the cause.
            } catch {
                await self.remove(id)
                throw error
            }
            await self.remove(id)
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: headers, body: body)
    }

    @concurrent private static func send(
        _ step: Step, of view: EventView<Event>, to writer: inout any ResponseBodyWriter
    )
        async throws
    {
        guard !view.hasEnded() else { throw TokenWithdrawn() }
        switch step {
        case .text(let text): try await writer.write(text)
        case .pieces(let pieces, _):
            let text = view.text(of: pieces)
            if text.readableBytes > 0 { try await writer.write(text) }
        case .snapshot(let ready):
            // This id resumes nothing, so a reader that is cut off within the snapshot begins anew.
            try await writer.write(ByteBuffer(staticString: "id: snapshot\nevent: reset\ndata: {}\n\n"))
            let next = view.snapshot()
            do {
                while let text = try await next() {
                    // After the read: the part may hold records from after the view's end.
                    guard !view.hasEnded() else { throw TokenWithdrawn() }
                    if text.readableBytes > 0 { try await writer.write(text) }
                }
            } catch let problem as Problem {
                // The status is sent, so only a comment can tell the cause.
                try await writer.write(ByteBuffer(string: ": \(problem.detail)\n"))
                throw problem
            }
            guard !view.hasEnded() else { throw TokenWithdrawn() }
            try await writer.write(ready)
        }
    }

    /// Runs until told to stop. Then all answers end, so stop the stream before its server.
    package func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await self.publish() }
                group.addTask { await self.keepTime() }
            }
        }
        enter(.ended)
        readers.all.keys.forEach(remove)
    }

    private func enter(_ new: Phase) {
        (phase, ring) = (new, EventRing(maxBytes: limits.ringBytes, keepsEvents: hasViews))
        inbox.set(isOpen: new == .recording)
    }

    // MARK: Readers

    /// Adds a reader, and returns its first bytes.
    private func join(_ id: ObjectIdentifier, _ arguments: Arguments, _ bell: Bell, _ view: EventView<Event>?)
        -> ByteBuffer
    {
        var bytes = ByteBuffer(staticString: "retry: 1000\n")
        switch phase {
        case .ended:
            bell.finish()
            return bytes
        case .idle:
            enter(.recording)
            firstReader.ring()
        case .recording:
            // Earlier events enter the ring first, so that a new reader begins behind them.
            if let batch = inbox.take(), batch.hasGap || !batch.events.isEmpty { _ = runRound(batch) }
        }
        let lastID = arguments.text(Operation.Parameter.lastEventID.name) ?? ""
        let position = lastID.isEmpty ? ring.head : ring.position(of: lastID)
        let isSnapshotDue = view.map { position == nil || (lastID.isEmpty && $0.beginsWithSnapshot) } ?? false
        if !isSnapshotDue {
            ring.write(position == nil ? StreamEvent.reset : .ready, at: position ?? ring.head, to: &bytes)
        }
        let reader: EventReaders.Reader = readers.add(id, arguments, bell, key: view?.key ?? []) {
            [round, wantsAny = view?.wantsAny] in wantsAny?(round.events) ?? !round.events.isEmpty
        }
        (reader.position, reader.isSnapshotDue) = (position ?? ring.head, isSnapshotDue)
        figures.readers = readers.all.count
        bell.ring()
        return bytes
    }

    /// The next bytes of a reader; `nil`: there are none now.
    private func read(_ id: ObjectIdentifier) -> ByteBuffer? {
        guard let reader = readers.all[id] else { return nil }
        defer { reader.isCommentDue = false }
        if let bytes = ring.read(after: &reader.position) { return bytes }
        return reader.isCommentDue ? ByteBuffer(staticString: ":\n\n") : nil
    }

    /// The same for a reader with a view. A snapshot is read after its position was taken, so it misses no change.
    private func nextStep(_ id: ObjectIdentifier) -> Step? {
        guard let reader = readers.all[id] else { return nil }
        var (pieces, byteCount): ([EventPiece<Event>], Int) = ([], 0)
        while !reader.isSnapshotDue, byteCount < Self.stepBytes, let piece = ring.readEvents(after: &reader.position) {
            pieces.append(piece)
            byteCount += piece.bytes.readableBytes
            reader.isSnapshotDue = piece.items.isEmpty
        }
        reader.isWithinSnapshot = reader.isSnapshotDue
        if reader.isSnapshotDue {
            (reader.isSnapshotDue, reader.position) = (false, ring.head)
            var ready = ByteBuffer()
            ring.write(StreamEvent.ready, at: ring.head, to: &ready)
            return .snapshot(ready: ready)
        }
        guard pieces.isEmpty else {
            return .pieces(pieces, isLast: reader.position == ring.head && !reader.isCommentDue)
        }
        defer { reader.isCommentDue = false }
        return reader.isCommentDue ? .text(ByteBuffer(staticString: ":\n\n")) : nil
    }

    private func remove(_ id: ObjectIdentifier) {
        readers.remove(id)
        (figures.readers, lastLeft) = (readers.all.count, .now)
    }

    // MARK: Tasks

    private func publish() async {
        for await _ in inbox.bell.rings {
            guard let batch = inbox.take() else { continue }
            let outcome: EventReaders.Round = runRound(batch)
            // While all readers rest, a round would only cut the ring into small pieces.
            try? await Task.sleep(for: max(outcome.rest, EventLimits.pause(after: outcome.wokenCount)))
        }
    }

    /// Moves events into the ring, and wakes their readers.
    private func runRound(_ batch: EventInbox<Event>.Batch) -> EventReaders.Round {
        let start: Int = ring.head
        if batch.hasGap { ring.appendReset() }
        ring.append(batch.events)
        figures.events += batch.events.count
        round.events = batch.events
        // The ring must not overtake readers that only rest.
        backlogBytes += batch.events.reduce(0) { $0 + $1.byteCount }
        if backlogBytes > limits.ringBytes / 8 { readers.endRests() }
        let outcome: EventReaders.Round = readers.wake(
            for: start...ring.head, isForAll: batch.hasGap, tail: ring.tail, at: .now)
        round.events = []
        figures.wakes += outcome.wokenCount
        for id in outcome.overtaken {
            let client: Client? = readers.all[id]?.arguments.client
            figures.cutReaders += 1
            remove(id)
            client?.cut()
        }
        if outcome.hasNewsLeft { inbox.bell.ring() } else { backlogBytes = 0 }
        return outcome
    }

    private func keepTime() async {
        for await _ in firstReader.rings {
            while phase == .recording, (try? await Task.sleep(for: limits.keepAlive)) != nil {
                for (id, reader) in readers.all {
                    if !reader.arguments.isStillAllowed() {
                        remove(id)
                        if reader.isWithinSnapshot { reader.arguments.client.cut() }
                    }
                    reader.isCommentDue = true
                    reader.bell.ring()
                }
                if readers.all.isEmpty, lastLeft + limits.retention <= .now { enter(.idle) }
            }
        }
    }
}
