internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Glibc
internal import NIOCore
internal import ServiceLifecycle

/// Reports the state of the node to systemd, by the protocol of sd_notify(3).
///
/// The node counts as started when its database is open. A start must not wait for other nodes: they may start later.
struct NotifyService: Service {
    /// How often a starting node is looked at.
    private static let startInterval = Duration.milliseconds(50)

    private let path: String
    private let interval: Duration
    private let parts: NodeParts

    /// `nil` if no supervisor listens.
    init?(parts: NodeParts) {
        guard let path = Environment["NOTIFY_SOCKET"] else { return nil }
        let watchdog = Environment["WATCHDOG_USEC"].flatMap { UInt32($0) } ?? .max
        self.path = path
        self.parts = parts
        interval = min(.seconds(1), max(Self.startInterval, .microseconds(watchdog / 3)))
    }

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown {
            var isStarted = false
            repeat {
                // The watchdog gets no sign of life while the pool of threads is stuck, or `/health/live` fails.
                var lines: [String] =
                    parts.node.standstill.map { ["STATUS=\($0.message)"] }
                    ?? ["WATCHDOG=1", "STATUS=\(parts.readiness.message)"]
                let isOpen = parts.node.figures != nil
                if !isStarted { lines.append(isOpen ? "READY=1" : "EXTEND_TIMEOUT_USEC=30000000") }
                if send(lines), isOpen { isStarted = true }
            } while (try? await Task.sleep(for: isStarted ? interval : Self.startInterval)) != nil
        }
        _ = send(["STOPPING=1", "STATUS=\(NodeReadiness.stopping.message)"])
    }

    /// Does not block. `false`: the message is lost.
    private func send(_ lines: [String]) -> Bool {
        // An `@` stands for the zero byte of an abstract address. The length of such an address must be exact.
        let name = path.hasPrefix("@") ? "\0" + path.dropFirst() : path
        guard let address = try? SocketAddress(unixDomainSocketPath: name) else { return false }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.utf8.count)
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let text = lines.joined(separator: "\n")
        return address.withSockAddr { address, _ in
            sendto(descriptor, text, text.utf8.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL), address, length) >= 0
        }
    }
}
