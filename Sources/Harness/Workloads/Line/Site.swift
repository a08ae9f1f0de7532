internal import ACSRuntime
internal import CACSRawLimits
internal import Glibc

/// A network namespace whose only way out is a TUN device. It ends with the last process inside it.
package final class Site: Sendable {
    /// The sites of one network have the addresses after 10.0.0.0.
    static let firstAddress: UInt32 = 0x0a00_0001

    /// The IPv4 address by which the other sites reach this one.
    package let host: String
    /// Gives the IP packets that the site sends, and takes those that it receives.
    let device: Int32
    private let namespace: Int32

    /// Leaves the calling thread in the new site. `index` is below 254.
    init(index: Int, congestion: String) throws(BenchmarkError) {
        host = "10.0.0.\(index + 1)"
        (namespace, device) = try Self.open(address: Self.firstAddress + UInt32(index))
        let result: Int32 = ns_add_route(congestion)
        guard result != -EINVAL else {
            let known: String = KernelFile.text(of: "/proc/sys/net/ipv4/tcp_available_congestion_control")
            throw .failed(
                "Linux has no congestion control \(congestion). It has \(known.replacing(" ", with: ", ")); "
                    + "'sudo modprobe tcp_NAME' loads another one.")
        }
        try BenchmarkError.check("no route can be added", result)
    }

    deinit {
        close(device)
        close(namespace)
    }

    /// The sockets and processes that the calling thread makes from here on belong to this site.
    package func enter() throws(BenchmarkError) {
        try BenchmarkError.check("a namespace cannot be entered", ns_enter(namespace))
    }

    /// The error for a system that gives this user no namespace.
    package static func forbidden(code: Int32) -> BenchmarkError {
        .failed(
            """
            An emulated network needs network namespaces, and this system refuses one: \(String(cString: strerror(code))).
            Run the command as root, or allow user namespaces (sysctl user.max_user_namespaces, and on Ubuntu \
            kernel.apparmor_restrict_unprivileged_userns).
            \(containerRemedy)
            """)
    }

    private static let containerRemedy: String =
        "A container needs --cap-add SYS_ADMIN --cap-add NET_ADMIN --device /dev/net/tun."

    private static func open(address: UInt32) throws(BenchmarkError) -> (namespace: Int32, device: Int32) {
        let namespace: Int32 = ns_create()
        guard namespace >= 0 else { throw forbidden(code: -namespace) }
        let device: Int32 = ns_open_device(address)
        guard device >= 0 else {
            close(namespace)
            throw .failed(
                """
                An emulated network needs TUN devices, and this system refuses one: \(String(cString: strerror(-device))).
                Run the command as root, or get access to /dev/net/tun. 'sudo modprobe tun' makes that file.
                \(containerRemedy)
                """)
        }
        return (namespace, device)
    }
}
