internal import Glibc
internal import NIOCore

extension Channel {
    /// Lets the system take only what it can send soon: 64 KiB. Otherwise it takes megabytes, and then nothing until a
    /// third of them has gone. A client that reads slowly would look like one that reads nothing. Call it on the event
    /// loop.
    func keepSendQueueShort() {
        // Only TCP sockets have the option. Other channels need none.
        let option = ChannelOptions.Types.SocketOption(level: .tcp, name: .init(rawValue: TCP_NOTSENT_LOWAT))
        try? syncOptions?.setOption(option, value: 64 << 10)
    }

    /// Whether there are bytes that the system has not taken. Call it on the event loop.
    var hasUnsentBytes: Bool { (try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 > 0 }
}
