import ACSTestSupport
import CACSLibZMQ
import Testing

@testable import TransportZMQ

extension FaultTests {
    /// The owner thread may be slower than libzmq's own thread, and find a frame and the end of its connection at once.
    @Suite("The last frame of a connection", .timeLimit(.minutes(5)))
    struct LastFrameTests {
        @Test("A frame can be read after its connection has ended", arguments: [SocketKind.dealer, .subscriber])
        func afterEnd(kind: SocketKind) async throws {
            let context = try ZMQContext(maxSockets: 16)
            defer { context.end() }
            let socket = try ZMQSocket(kind, in: context)
            defer { socket.close() }
            let monitor = try ZMQSocket(.monitor, in: context)
            defer { monitor.close() }
            try socket.monitor(ZMQ_EVENT_DISCONNECTED, as: "end")
            defer { socket.endMonitor() }
            try #require(monitor.connect("inproc://end"))

            let peer = try RawZMQSocket(kind == .dealer ? ZMQ_DEALER : ZMQ_XPUB, in: RawContext(), [ZMQ_LINGER: 5_000])
            try #require(socket.connect("tcp://\(try peer.bind())"))
            if kind == .dealer { #expect(socket.send([1]) == .sent) } else { try socket.set(ZMQ_SUBSCRIBE, [7]) }
            try #require(await peer.next() != nil)
            #expect(peer.sendNow([7]))
            peer.close()
            try await eventually("the connection has ended") { monitor.events.isReadable }
            try await Self.waitForThread(of: context)
            #expect(socket.events.isReadable)
            #expect(socket.receiveMessage() == [[7]])
        }

        /// Returns when libzmq's thread has finished what it was doing: the thread has carried a later frame.
        private static func waitForThread(of context: ZMQContext) async throws {
            let peer = try RawZMQSocket(ZMQ_DEALER, in: RawContext())
            let socket = try ZMQSocket(.dealer, in: context)
            defer { socket.close() }
            try #require(socket.connect("tcp://\(try peer.bind())") && socket.send([1]) == .sent)
            try #require(await peer.next() != nil)
        }
    }
}
