internal import ACSRuntime
internal import Glibc
package import Transport

/// Asks the system's name service, which may block for a long time. Each host has a thread of its own meanwhile, so
/// only requests for the same host wait for it.
package actor Resolver {
    /// For the addresses of nodes. It gives those of IPv4 first.
    package static let shared = Resolver { lookUp($0, flags: 0).sorted() }
    /// For listeners of clients. It keeps the system's order, and prefers the families that the machine has addresses of.
    package static let forListeners = Resolver { host in
        let preferred: [PeerAddress] = lookUp(host, flags: AI_ADDRCONFIG)
        return preferred.isEmpty ? lookUp(host, flags: 0) : preferred
    }

    /// The most requests that wait for one host. Further ones get no answer.
    private static let maxWaiting = 256

    private let find: @Sendable (_ host: String) -> [PeerAddress]
    private var waiting: [String: [BatchQueue<[PeerAddress]>]] = [:]

    private init(find: @escaping @Sendable (String) -> [PeerAddress]) { self.find = find }

    /// All addresses of `host:port`; empty if the name is unknown or the service does not answer. Returns
    /// early when the calling task is cancelled.
    package func addresses(of text: String) async -> [PeerAddress] {
        if let address = PeerAddress(text) { return [address] }
        guard let (host, port) = PeerAddress.split(text) else { return [] }
        let answer = BatchQueue<[PeerAddress]>(maxCount: 1)
        let isAsking = waiting[host] != nil
        guard waiting[host]?.count ?? 0 < Self.maxWaiting else { return [] }
        waiting[host, default: []].append(answer)
        if !isAsking { ask(host) }
        return (await answer.next()?.first ?? []).map { $0.with(port: port) }
    }

    /// The same, but empty if the answer takes longer than `patience`.
    package func addresses(of text: String, within patience: Duration?) async -> [PeerAddress] {
        guard let patience, PeerAddress(text) == nil else { return await addresses(of: text) }
        return await withTaskGroup(of: [PeerAddress].self) { group in
            group.addTask { await self.addresses(of: text) }
            group.addTask {
                try? await Task.sleep(for: patience)
                return []
            }
            defer { group.cancelAll() }
            return await group.next() ?? []
        }
    }

    /// The C call cannot be cancelled. When the calling task is cancelled, the call goes on in its thread.
    private func ask(_ host: String) {
        do throws(SystemThread.Refused) {
            let thread = try SystemThread.start("resolver") {
                let found = self.find(host)
                Task { await self.answer(host, found) }
            }
            thread.detach()
        } catch {
            answer(host, [])
        }
    }

    private func answer(_ host: String, _ found: [PeerAddress]) {
        for answer in waiting.removeValue(forKey: host) ?? [] { answer.append([found]) }
    }

    private static func lookUp(_ host: String, flags: Int32) -> [PeerAddress] {
        var hints = addrinfo()
        hints.ai_flags = flags
        hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &first) == 0 else { return [] }
        defer { freeaddrinfo(first) }
        var addresses: [PeerAddress] = []
        var next = first
        while let entry = next {
            if let address = address(entry.pointee), !addresses.contains(address) { addresses.append(address) }
            next = entry.pointee.ai_next
        }
        return addresses
    }

    private static func address(_ entry: addrinfo) -> PeerAddress? {
        guard let socketAddress = entry.ai_addr else { return nil }
        let raw = UnsafeRawPointer(socketAddress)
        switch entry.ai_family {
        case AF_INET:
            let bytes = withUnsafeBytes(of: raw.loadUnaligned(as: sockaddr_in.self).sin_addr) { Array($0) }
            return PeerAddress(hostBytes: bytes[...], port: 0)
        case AF_INET6:
            let bytes = withUnsafeBytes(of: raw.loadUnaligned(as: sockaddr_in6.self).sin6_addr) { Array($0) }
            return PeerAddress(hostBytes: bytes[...], port: 0)
        default: return nil
        }
    }
}
