internal import HTTPTypes
package import Hummingbird
internal import NIOCore
internal import ServiceLifecycle

/// Sends the same server-sent events to many readers.
///
/// A reader has only a position in the shared `EventRing`. The stream cuts a reader off when the ring drops its next
/// event. A stream that has had no reader for some time has no ring and no timer, and discards events at once.
package actor EventStream<Event: ServerEvent>: Service {
    private struct Reader {
        let arguments: Arguments
        let bell: Bell
        var position: Int
        var isCommentDue = false
    }

    /// A place among the readers. The answer owns the seat, so an answer that is never sent frees it too.
    private final class Seat: Sendable {
        private let share: SharedRoom.Share

        init?(_ share: SharedRoom.Share) {
            guard share.take(1) else { return nil }
            self.share = share
        }

        deinit { share.give(1) }
    }

    private enum Phase {
        case idle
        case recording
        case ended
    }

    private let limits: EventLimits
    private let seats: SharedRoom
    private let inbox: EventInbox<Event>
    private let firstReader = Bell()
    private var phase = Phase.idle
    private var ring: EventRing
    private var readers: [ObjectIdentifier: Reader] = [:]
    private var lastLeft = ContinuousClock.now
    /// The current counts.
    package private(set) var figures = EventFigures()

    /// Readers get events only while `run` runs.
    package init(_ limits: EventLimits) {
        self.limits = limits
        seats = SharedRoom(maximum: limits.readerCount)
        inbox = EventInbox(maxBytes: limits.ringBytes / 2)
        ring = EventRing(maxBytes: limits.ringBytes)
    }

    /// Queues events for all readers, and returns at once. Call this after the changes have become visible: a new reader
    /// then finds each change in a read, or gets its event.
    package nonisolated func send(_ events: @autoclosure () -> [Event]) { inbox.add(events) }

    /// Tells all readers that changes have happened without events.
    package nonisolated func reset() { inbox.add { nil } }

    /// The answer of an operation with `Answer.events` and the parameter `lastEventID`. Throws `crowded` if the client
    /// has too many readers.
    package nonisolated func response(to arguments: Arguments) throws(Problem) -> Response {
        let network = arguments.client.address().flatMap { ClientNetwork($0) }
        guard let seat = Seat(seats.share(of: network)) else { throw .crowded }
        var headers: HTTPFields = [.contentType: Operation.Answer.eventsMediaType, .cacheControl: "no-store"]
        // Without this header, nginx collects events until its buffer is full.
        if let name = HTTPField.Name("X-Accel-Buffering") { headers[name] = "no" }
        let body = ResponseBody { writer in
            let (id, bell) = (ObjectIdentifier(seat), Bell())
            defer { extendLifetime(seat) }
            do {
                try await writer.write(await self.join(id, arguments, bell))
                for await _ in bell.rings {
                    while let bytes = await self.read(id) { try await writer.write(bytes) }
                }
            } catch {
                await self.remove(id)
                throw error
            }
            await self.remove(id)
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: headers, body: body)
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
        readers.keys.forEach(remove)
    }

    private func enter(_ new: Phase) {
        (phase, ring) = (new, EventRing(maxBytes: limits.ringBytes))
        inbox.set(isOpen: new == .recording)
    }

    // MARK: Readers

    /// Adds a reader, and returns its first bytes.
    private func join(_ id: ObjectIdentifier, _ arguments: Arguments, _ bell: Bell) -> ByteBuffer {
        var bytes = ByteBuffer(staticString: "retry: 1000\n")
        switch phase {
        case .ended:
            bell.finish()
            return bytes
        case .idle:
            enter(.recording)
            firstReader.ring()
        case .recording: break
        }
        let lastID = arguments.text(Operation.Parameter.lastEventID.name) ?? ""
        let position = lastID.isEmpty ? ring.head : ring.position(of: lastID)
        ring.write(position == nil ? StreamEvent.reset : .ready, at: position ?? ring.head, to: &bytes)
        readers[id] = Reader(arguments: arguments, bell: bell, position: position ?? ring.head)
        figures.readers = readers.count
        bell.ring()
        return bytes
    }

    /// The next bytes of a reader; `nil`: there are none now.
    private func read(_ id: ObjectIdentifier) -> ByteBuffer? {
        guard let index = readers.index(forKey: id) else { return nil }
        defer { readers.values[index].isCommentDue = false }
        if let bytes = ring.read(after: &readers.values[index].position) { return bytes }
        return readers.values[index].isCommentDue ? ByteBuffer(staticString: ":\n\n") : nil
    }

    private func remove(_ id: ObjectIdentifier) {
        readers.removeValue(forKey: id)?.bell.finish()
        (figures.readers, lastLeft) = (readers.count, .now)
    }

    // MARK: Tasks

    private func publish() async {
        for await _ in inbox.bell.rings {
            guard let batch = inbox.take() else { continue }
            if batch.hasGap { ring.append([StreamEvent.reset]) }
            ring.append(batch.events)
            figures.events += batch.events.count
            for (id, reader) in readers {
                reader.bell.ring()
                guard reader.position < ring.tail else { continue }
                figures.cutReaders += 1
                remove(id)
                reader.arguments.client.cut()
            }
            try? await Task.sleep(for: limits.pause(for: readers.count))
        }
    }

    private func keepTime() async {
        for await _ in firstReader.rings {
            while phase == .recording, (try? await Task.sleep(for: limits.keepAlive)) != nil {
                for (id, reader) in readers {
                    if !reader.arguments.isStillAllowed() { remove(id) }
                    readers[id]?.isCommentDue = true
                    reader.bell.ring()
                }
                if readers.isEmpty, lastLeft + limits.retention <= .now { enter(.idle) }
            }
        }
    }
}
