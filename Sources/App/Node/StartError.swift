internal import Transport

/// The reason why a node did not start: one sentence for the operator.
enum StartError: Error, CustomStringConvertible {
    case unknownHost(String, key: String)
    case transport(TransportError)
    case rpc(HostAndPort, reason: String)
    case unusableIdentity(String)
    case tooFewFiles(limit: UInt, least: Int)

    var description: String {
        switch self {
        case .unknownHost(let host, let key): "\(key): the host \(host) is unknown"
        case .transport(.addressInUse(let address)):
            "cannot listen for the cluster on \(address): the address is already in use"
        case .transport(.cannotBind(let address, let reason)): "cannot listen for the cluster on \(address): \(reason)"
        case .transport(.failed(let reason)): "the transport failed: \(reason)"
        case .transport(.invalidConfiguration(let reason)): "the transport cannot be set up: \(reason)"
        case .rpc(let address, let reason): "cannot listen for Serf's RPC on \(address): \(reason)"
        case .tooFewFiles(let limit, let least):
            "this process may open \(limit) files, and a node needs \(least) here: raise the limit (ulimit -n)"
        case .unusableIdentity(let reason): "the node cannot present itself to others: \(reason)"
        }
    }
}
