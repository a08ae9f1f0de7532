internal import ACSMembership
internal import NIOCore

/// Drives one `RPCSession`. It serves one request at a time, and runs each stream in a child task.
actor RPCConnection {
    typealias Socket = NIOAsyncChannel<ByteBuffer, Never>
    private typealias Job = @Sendable () async -> Void
    private typealias Emit = @Sendable ([String: MessagePackValue]) -> Void

    private let socket: Socket
    private let node: any RPCNode
    private let limits: RPCLimits
    private let queries: Slots
    /// By the sequence number of the request.
    private var streams: [UInt64: AsyncStream<[UInt8]>.Continuation] = [:]

    init(_ socket: Socket, node: any RPCNode, limits: RPCLimits, queries: Slots) {
        self.socket = socket
        self.node = node
        self.limits = limits
        self.queries = queries
    }

    /// Runs until the connection ends or the task is cancelled.
    func run(_ session: RPCSession) async {
        await withTaskCancellationHandler {
            try? await socket.executeThenClose { inbound, _ in try await read(inbound, session) }
        } onCancel: {
            close()
        }
    }

    private func read(_ inbound: NIOAsyncChannelInboundStream<ByteBuffer>, _ session: RPCSession) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            var session = session
            let admission = close(after: limits.admissionTime)
            defer {
                admission.cancel()
                close()
                group.cancelAll()
            }
            for try await buffer in inbound {
                session.receive(buffer.readableBytesView)
                while socket.channel.isActive, let effect = session.next() {
                    if session.isAdmitted { admission.cancel() }
                    switch effect {
                    case .send(let bytes): await send(bytes)
                    case .close(let bytes): return await send(bytes)
                    case .serve(let request, let header):
                        do throws(RPCRefusal) {
                            if let job = try await serve(request, header) { group.addTask { await job() } }
                        } catch {
                            await send(header.answer(refusing: error))
                        }
                    }
                }
            }
        }
    }

    /// Sends the answer. Returns the job of the stream, if the request opens one.
    private func serve(_ request: RPCRequest, _ header: RPCRequestHeader) async throws(RPCRefusal) -> Job? {
        if request.needsMembership, await !node.hasStarted() { throw RPCRefusal("The node is still starting") }
        var body: [String: MessagePackValue]?
        var job: Job?
        switch request {
        case .members(let filter): body = ["Members": .array(await members(filter))]
        case .stats: body = await node.stats().mapValues { .map($0.mapValues { .text($0) }) }
        case .coordinate(let name):
            let coordinate = await node.coordinate(of: name)
            body = ["Coord": coordinate ?? .map([:]), "Ok": .bool(coordinate != nil)]
        case .forceLeave(let name, let prune): await node.forceLeave(name, prune: prune)
        case .stop(let sequence): streams[sequence]?.finish()
        case .leave:
            await send(header.answer())
            await node.leave()
            return nil
        case .monitor(let level):
            job = try open(header) { [node] emit in await node.watchLog(from: level) { emit(["Log": .text($0)]) } }
        case .events(let wanted):
            job = try open(header) { [node] emit in
                await node.watchMembers { event, member in
                    if wanted.contains(event) {
                        emit(["Event": .text(event.rawValue), "Members": .array([member.value])])
                    }
                }
            }
        case .ping(let time, let wantsAcks):
            job = try open(header, taking: queries) { [node] emit in
                await node.pingAll(within: time) { if wantsAcks { emit(["Type": .text("ack"), "From": .text($0)]) } }
                emit(["Type": .text("done")])
            }
        }
        await send(header.answer(body))
        return job
    }

    private func members(_ filter: MemberFilter) async -> [MessagePackValue] {
        var values: [MessagePackValue] = []
        for member in await node.members() where socket.channel.isActive {
            if filter.accepts(member) { values.append(member.value) }
            // A costly filter must not hold a thread that the node needs.
            await Task.yield()
        }
        return values
    }

    /// Registers a stream. The stream ends when `produce` returns, or when the client stops it.
    private func open(
        _ header: RPCRequestHeader, taking slots: Slots? = nil,
        produce: @escaping @Sendable (@escaping Emit) async -> Void
    ) throws(RPCRefusal) -> Job {
        guard streams[header.sequence] == nil else { throw RPCRefusal("Stream with given sequence exists") }
        guard streams.count < limits.streamCount else { throw RPCRefusal("Too many streams on this connection") }
        guard slots?.take() != false else { throw RPCRefusal("Too many queries are running") }
        // The queue drops its oldest records, so the last record of a query always arrives.
        let (records, queue) = AsyncStream<[UInt8]>.makeStream(bufferingPolicy: .bufferingNewest(limits.recordCount))
        streams[header.sequence] = queue
        return { [self] in
            await withDiscardingTaskGroup { group in
                group.addTask {
                    await produce { queue.yield(header.answer($0)) }
                    slots?.release()
                    queue.finish()
                }
                for await record in records { await send(record) }
                group.cancelAll()
            }
            await forget(header.sequence)
        }
    }

    private func forget(_ sequence: UInt64) { streams[sequence] = nil }

    /// Returns when the socket has taken the bytes, or is closed.
    private func send(_ bytes: [UInt8]) async {
        // The event loop both starts and cancels the deadline. This task may run much later than the write has ended.
        try? await socket.channel.eventLoop.flatSubmit { [self] in
            let deadline = close(after: limits.writeTime)
            return socket.channel.writeAndFlush(ByteBuffer(bytes: bytes)).always { _ in deadline.cancel() }
        }.get()
    }

    private nonisolated func close(after time: Duration) -> Scheduled<Void> {
        socket.channel.eventLoop.scheduleTask(in: TimeAmount(time)) { self.close() }
    }

    private nonisolated func close() { socket.channel.close(promise: nil) }
}
