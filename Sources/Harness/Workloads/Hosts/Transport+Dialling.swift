internal import Transport

extension Transport {
    /// Opens an exchange. A second attempt keeps a few lost packets from looking like a firewall.
    func dialTwice(_ peer: PeerAddress) async throws -> any Exchange {
        do throws(ExchangeError) {
            return try await exchange(on: Cluster.channel, with: peer)
        } catch {
            guard error == .noAnswer else { throw error }
            return try await exchange(on: Cluster.channel, with: peer)
        }
    }
}
