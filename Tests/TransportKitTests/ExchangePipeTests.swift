import ACSTestSupport
import Foundation
import Testing
import Transport
import TransportKit

@Suite("The exchange pipe", .timeLimit(.minutes(5)))
struct ExchangePipeTests {
    /// Records the signals to the owner.
    private final class Heard: ExchangePipeOwner, @unchecked Sendable {
        private let lock = NSLock()
        private var heard: [ExchangePipe.Signal] = []

        func hear(_ signal: ExchangePipe.Signal, from pipe: ExchangePipe) { add(signal) }
        func add(_ signal: ExchangePipe.Signal) { lock.withLock { heard.append(signal) } }
        var signals: [ExchangePipe.Signal] { lock.withLock { heard } }
    }

    private func pipe(window: Int = 1_000, isOpen: Bool = true) -> (ExchangePipe, Heard) {
        let heard = Heard()
        return (ExchangePipe(windowBytes: window, maxMessageBytes: 500, isOpen: isOpen, owner: heard), heard)
    }

    private func error(_ body: () async throws(ExchangeError) -> Void) async -> ExchangeError? {
        do {
            try await body()
            return nil
        } catch {
            return error
        }
    }

    @Test("Messages go out in order, as `prepare` encoded them, and the owner is signalled once until it has taken all")
    func outgoing() async throws {
        let (pipe, heard) = pipe(isOpen: false)
        #expect(pipe.open { [0] + $0 })
        try await pipe.send([1])
        try await pipe.send([2])
        #expect(heard.signals == [.outgoing])
        #expect(pipe.takeOutgoing(maxBytes: 0)?.frames == [[0, 1]])
        try await pipe.send([3])
        #expect(heard.signals == [.outgoing])
        #expect(pipe.takeOutgoing()?.frames == [[0, 2], [0, 3]])
        #expect(pipe.takeOutgoing() == nil)
        try await pipe.send([4])
        #expect(heard.signals == [.outgoing, .outgoing])
        await #expect(throws: ExchangeError.tooLarge) { try await pipe.send([UInt8](repeating: 0, count: 501)) }
    }

    @Test("A sender waits while a full window is unsent, and continues once messages were sent")
    func window() async throws {
        let (pipe, _) = pipe()
        let message = [UInt8](repeating: 1, count: 500)
        let sender = Task { for _ in 0..<10 { try await pipe.send(message) } }
        for number in 1...10 {
            try await eventually("message \(number) goes out") {
                guard let outgoing = pipe.takeOutgoing(maxBytes: 0) else { return false }
                pipe.didSend(cost: outgoing.cost)
                return true
            }
        }
        try await sender.value
        try await pipe.send(message)
        try await pipe.send(message)
        let waiting = Task { try await pipe.send(message) }
        waiting.cancel()
        #expect(
            await error { () async throws(ExchangeError) in
                switch await waiting.result {
                case .success: break
                case .failure(let error): throw error as? ExchangeError ?? .busy
                }
            } == .closed)
        #expect(pipe.takeOutgoing()?.frames.count == 2)
    }

    @Test("Small messages fill the window by their cost; receiving them makes room and signals the owner")
    func room() async throws {
        let (pipe, heard) = pipe()
        while pipe.hasRoom { pipe.deliver([[7]]) }
        var read = 0
        while pipe.hasUnread {
            #expect(try await pipe.receive() == [7])
            read += 1 + ExchangePipe.messageCost
            if pipe.takeRead(atLeast: 250) > 0 { read = 0 }
        }
        #expect(read < 250 && pipe.hasRoom)
        #expect(heard.signals.allSatisfy { $0 == .read } && heard.signals.count >= 3)
    }

    @Test("While messages are unsent, only sending counts as progress; otherwise receiving counts too")
    func progress() async throws {
        let (pipe, _) = pipe()
        try await pipe.send([1])
        let sent = pipe.lastProgress
        pipe.deliver([[2]])
        pipe.noteReceiving()
        #expect(pipe.lastProgress == sent)
        let outgoing = try #require(pipe.takeOutgoing())
        pipe.noteReceiving()
        #expect(pipe.lastProgress == sent, "what was taken and not sent is unsent too")
        pipe.didSend(cost: outgoing.cost)
        let done = pipe.lastProgress
        #expect(done > sent)
        pipe.noteReceiving()
        #expect(pipe.lastProgress > done)
        // The wait for the other side begins with the new message, not with the last sent one.
        let idle = pipe.lastProgress
        try await pipe.send([3])
        #expect(pipe.lastProgress > idle)
    }

    @Test("Arrived messages are received before the end; an orderly end is `nil`, a failure throws")
    func ends() async throws {
        let (clean, _) = pipe()
        clean.deliver([[1], [2]])
        clean.end()
        clean.fail(.closed)
        #expect(try await clean.receive() == [1])
        #expect(try await clean.receive() == [2])
        #expect(try await clean.receive() == nil)
        await #expect(throws: ExchangeError.closed) { try await clean.send([1]) }
        let (broken, _) = pipe()
        broken.deliver([[1]])
        broken.fail(.closed)
        broken.end()
        #expect(try await broken.receive() == [1])
        await #expect(throws: ExchangeError.closed) { _ = try await broken.receive() }
    }

    @Test("After the peer has ended its direction, this side can still send")
    func halfEnd() async throws {
        let (pipe, _) = pipe()
        pipe.end(isWhole: false)
        #expect(try await pipe.receive() == nil)
        try await pipe.send([1])
        pipe.close()
        #expect(pipe.phase == .closing && pipe.takeOutgoing()?.frames == [[1]])
        pipe.finished()
        #expect(pipe.phase == .over)
    }

    @Test("After `close` nothing is sent or received and waiting tasks end, but queued messages still go out")
    func close() async throws {
        let (pipe, heard) = pipe()
        try await pipe.send([1])
        let receiver = Task { await error { () async throws(ExchangeError) in _ = try await pipe.receive() } }
        pipe.close()
        pipe.close()
        #expect(await receiver.value == .closed)
        #expect(heard.signals == [.outgoing, .closed])
        pipe.deliver([[2]])
        await #expect(throws: ExchangeError.closed) { _ = try await pipe.receive() }
        await #expect(throws: ExchangeError.closed) { try await pipe.send([3]) }
        #expect(pipe.takeOutgoing()?.frames == [[1]])
    }

    @Test("A passed deadline closes the exchange with `noAnswer`; a message that has arrived is returned even later")
    func deadline() async throws {
        let (pipe, heard) = pipe()
        pipe.deliver([[1]])
        #expect(try await pipe.receive(until: .now - .seconds(1)) == [1])
        let start = ContinuousClock.now
        #expect(
            await error { () async throws(ExchangeError) in
                _ = try await pipe.receive(until: start + .milliseconds(30))
            } == .noAnswer)
        #expect(.now - start >= .milliseconds(30))
        #expect(heard.signals == [.closed] && pipe.phase == .closing)
        await #expect(throws: ExchangeError.closed) { _ = try await pipe.receive() }
    }

    @Test("Each call of `receive` has its own deadline, also a later one and one after a message")
    func laterDeadline() async throws {
        try await eventually("a message is delivered before the first deadline") {
            let (pipe, _) = self.pipe()
            let start = ContinuousClock.now
            let early = Task { try await pipe.receive(until: start + .milliseconds(20)) }
            pipe.deliver([[1]])
            guard .now - start < .milliseconds(20) else { return false }
            let first = try? await early.value
            let late = await error { () async throws(ExchangeError) in
                _ = try await pipe.receive(until: start + .milliseconds(60))
            }
            #expect(first == [1] && late == .noAnswer)
            #expect(.now - start >= .milliseconds(60))
            return true
        }
    }

    @Test("A cancelled receiver loses no message")
    func cancelled() async throws {
        let (pipe, heard) = pipe()
        let receiver = Task { await error { () async throws(ExchangeError) in _ = try await pipe.receive() } }
        receiver.cancel()
        #expect(await receiver.value == .closed)
        pipe.deliver([[1]])
        #expect(try await pipe.receive() == [1])
        #expect(heard.signals.isEmpty)
    }

    @Test("Waiting for an exchange to open ends when it opens, fails, or the task is cancelled")
    func opening() async throws {
        let (opened, _) = pipe(isOpen: false)
        let waiting = Task { try await opened.waitUntilOpen() }
        #expect(opened.open())
        try await waiting.value
        let (failed, _) = pipe(isOpen: false)
        let refused = Task { await error { () async throws(ExchangeError) in try await failed.waitUntilOpen() } }
        failed.fail(.refused)
        #expect(await refused.value == .refused)
        let (given, heard) = pipe(isOpen: false)
        let cancelled = Task { await error { () async throws(ExchangeError) in try await given.waitUntilOpen() } }
        cancelled.cancel()
        #expect(await cancelled.value == .closed)
        #expect(heard.signals == [.closed] && given.phase == .over && !given.open())
    }

    @Test("Releasing the last handle closes the pipe and signals the owner")
    func handle() async {
        let (pipe, heard) = pipe()
        let released = Heard()
        var exchange: PipeExchange? = PipeExchange(
            peer: PeerAddress(host: .v4(1), port: 1), pipe: pipe, onRelease: { released.add(.closed) })
        #expect(exchange != nil && heard.signals.isEmpty)
        exchange = nil
        #expect(heard.signals == [.closed] && released.signals == [.closed])
    }

    @Test("No message is lost or duplicated, and no task hangs, with sender, owner and receiver in parallel")
    func threads() async throws {
        let (ours, theirs) = (pipe(window: 4_096), pipe(window: 4_096))
        let sender = Task {
            for number in 0..<20_000 { try await ours.0.send([UInt8(number >> 8), UInt8(number & 255)]) }
            ours.0.close()
        }
        let owner = Task {
            while ours.0.phase != .over, !Task.isCancelled {
                _ = theirs.0.takeRead()
                while theirs.0.hasRoom, let outgoing = ours.0.takeOutgoing(maxBytes: 64) {
                    theirs.0.deliver(outgoing.frames)
                    ours.0.didSend(cost: outgoing.cost)
                }
                if ours.0.phase == .closing, !ours.0.hasOutgoing {
                    theirs.0.end()
                    ours.0.finished()
                }
                await Task.yield()
            }
        }
        defer { owner.cancel() }
        var number = 0
        while let message = try await theirs.0.receive(until: .now + .seconds(20)) {
            #expect(message == [UInt8(number >> 8), UInt8(number & 255)])
            number += 1
        }
        #expect(number == 20_000)
        try await sender.value
        await owner.value
    }
}
