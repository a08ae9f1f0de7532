internal import class Foundation.NSLock
internal import Glibc
internal import Keys
import Transport
import TransportKit

/// The interface of the datagram thread for other threads: takes their messages and wakes the thread.
///
/// `@unchecked Sendable`: `lock` guards the mutable state. The descriptor is closed once: when the thread has ended, or
/// with this object if the thread never started.
final class DatagramPort: @unchecked Sendable {
    enum Command: Sendable {
        case send([UInt8], Channel, PeerAddress)
        case broadcast([UInt8], Channel, BroadcastOptions)
    }

    /// The orders that the thread takes at one time. The list of peers is read last, so that it is at least as new as
    /// the commands.
    struct Orders: Sendable {
        var commands: [Command]
        var peers: [Peer]?
        var keyring: Keyring?
        var isStopping: Bool
    }

    let directory: PeerDirectory
    private let configuration: UDPTransportConfiguration
    private let bound: PeerAddress
    private let inlets: Inlets
    private let outbox: PerChannel<BatchQueue<Command>>
    private let descriptor: CInt
    private let wakeup: Wakeup
    private let lock = NSLock()
    private var peers: [Peer]?
    private var keyring: Keyring?
    private var published = PerChannel(repeating: TransportStats.OfChannel())
    private var isStopping = false
    private var hasStarted = false
    private var isClosed = false

    /// Takes over `descriptor`. `configuration` must be valid.
    init(
        descriptor: CInt, bound: PeerAddress, configuration: UDPTransportConfiguration, inlets: Inlets,
        directory: PeerDirectory
    ) throws(TransportError) {
        do throws(TransportError) {
            wakeup = try Wakeup()
        } catch {
            Glibc.close(descriptor)
            throw error
        }
        self.descriptor = descriptor
        self.bound = bound
        self.configuration = configuration
        self.inlets = inlets
        self.directory = directory
        outbox = PerChannel { channel in
            BatchQueue(maxBytes: configuration.gossip.maxBytes(for: channel), maxCount: 1 << 20, size: \.bytes)
        }
    }

    deinit { closeDescriptor() }

    /// Hands a command to the thread; never waits. Above the limit of the channel the oldest command is dropped.
    func enqueue(_ command: Command, on channel: Channel) {
        let lost = outbox[channel].append(CollectionOfOne(command)).count
        if lost > 0 { inlets.events.dropped(.sendQueueFull, count: lost) }
        wakeup.signal()
    }

    func setPeers(_ list: [Peer]) {
        lock.withLock { peers = list }
        wakeup.signal()
    }

    func setKeyring(_ ring: Keyring) {
        lock.withLock { keyring = ring }
        wakeup.signal()
    }

    /// Runs the thread until the calling task is cancelled or the socket fails. Returns when the thread has ended.
    func run() async -> Result<Void, TransportError> {
        let mayStart = lock.withLock {
            defer { hasStarted = true }
            return !hasStarted
        }
        guard mayStart else { return .failure(.failed(reason: "run was called twice")) }
        defer {
            for queue in outbox.all { queue.finish() }
            closeDescriptor()
        }
        return await withTaskCancellationHandler {
            await runThread()
        } onCancel: {
            stop()
        }
    }

    /// Tells the thread to send the waiting messages and then end.
    private func stop() {
        lock.withLock { isStopping = true }
        wakeup.signal()
    }

    private func closeDescriptor() {
        wakeup.close()
        lock.withLock {
            if isClosed { return }
            isClosed = true
            Glibc.close(descriptor)
        }
    }

    /// The messages moved so far, and those waiting to be sent, here and in the thread.
    var stats: TransportStats {
        let published = lock.withLock { self.published }
        var stats = TransportStats()
        for channel in Channel.allCases {
            var ofChannel = published[channel]
            let (messages, bytes) = outbox[channel].waiting
            ofChannel.sendQueue.messages += messages
            ofChannel.sendQueue.bytes += bytes
            stats[channel] = ofChannel
        }
        return stats
    }

    /// Called by the thread when its counts have changed.
    func publish(_ stats: TransportStats.OfChannel, on channel: Channel) {
        lock.withLock { published[channel] = stats }
    }

    /// Called by the thread, once per wake-up.
    func takeOrders() -> Orders {
        // This comes before the queues are read, so that messages added later wake the thread again.
        wakeup.take()
        let membership: [Command] = outbox.membership.takeNow()
        let replication: [Command] = outbox.replication.takeNow()
        let commands: [Command] = membership.isEmpty ? replication : membership + replication
        return lock.withLock {
            defer { (peers, keyring) = (nil, nil) }
            return Orders(commands: commands, peers: peers, keyring: keyring, isStopping: isStopping)
        }
    }

    private func runThread() async -> Result<Void, TransportError> {
        do throws(TransportError) {
            return try await OwnerThread.run { [self] in
                let loop = DatagramLoop(
                    descriptor: descriptor, wakeDescriptor: wakeup.descriptor, isV6: bound.hostBytes.count == 16,
                    port: self, configuration: configuration, inlets: inlets)
                return loop.run()
            }
        } catch {
            return .failure(error)
        }
    }
}

extension DatagramPort.Command {
    /// The cost of a command in the outbox: its message and 64 bytes.
    fileprivate var bytes: Int {
        switch self {
        case .send(let message, _, _): message.count + 64
        case .broadcast(let message, _, let options): message.count + (options.forListeners?.count ?? 0) + 64
        }
    }
}
