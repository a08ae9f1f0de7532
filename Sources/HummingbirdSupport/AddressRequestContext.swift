public import Hummingbird
public import NIOCore

/// A request context that tells the node's routes where a request comes from: `Router(context: AddressRequestContext.self)`.
///
/// A context of your own conforms to `RemoteAddressRequestContext` instead.
public struct AddressRequestContext: RemoteAddressRequestContext {
    /// Hummingbird's own storage.
    public var coreContext: CoreRequestContextStorage
    /// The client's address.
    public let remoteAddress: SocketAddress?
    let localAddress: SocketAddress?

    /// Hummingbird calls this for each request.
    public init(source: ApplicationRequestContextSource) {
        coreContext = CoreRequestContextStorage(source: source)
        remoteAddress = source.channel.remoteAddress
        localAddress = source.channel.localAddress
    }
}
